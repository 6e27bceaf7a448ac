import { randomBytes, randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import { maskPath, withoutTokens } from '../../../../node/src/load/secrets/mask-path.ts';

it.for([
  '/',
  '/admin/login/',
  '/wp-login.php',
  '/users/sign_in',
  '/o/oauth2/v2/auth',
  '/v3/signin/identifier',
  '/Account/ServiceLogin',
  '/oauth2/v2.0/authorize',
  '/realms/shop/protocol/openid-connect/auth',
  '/maintenance.html',
  '/50x.html',
  '/myaccount/wishlist/forgotpassword',
  '/warenkorb/zahlungsart',
])('keeps %s, without its query', (path) => expect(maskPath(`${path}?token=secret`)).toBe(path));

it.for([
  ['/orders/1234/pay', '/orders/***/pay'],
  ['/confirm/raboicxfellr', '/confirm/***'],
  ['/login;jsessionid=1A2B', '/login***'],
  ['/reset/MQ/c2xk9a-5d41402abc4b2a76/', '/reset/MQ/***/'],
  ['/users/ann%40example.com', '/users/***'],
  ['/a/"><script>', '/a/***'],
  ['/a/b/c/d/e/f/g/h/i/j/k', '/a/b/c/d/e/f/g/h/***'],
])('turns %s into %s', ([path, masked]) => expect(maskPath(path!)).toBe(masked));

it('a path in an example keeps its words and numbers, but no token', () => {
  expect(withoutTokens('/orders/123456789/p-7/confirmation/Zq81SECRETPATH77x')).toBe(
    '/orders/123456789/p-7/confirmation/***',
  );
});

it('hides tokens in the usual spellings', () => {
  for (let round = 0; round < 1_000; round++)
    for (const token of [randomUUID(), randomBytes(12).toString('hex'), randomBytes(24).toString('base64url')])
      expect(maskPath(`/login/${token}/next`)).toBe('/login/***/next');
});
