import { expect, it } from 'vitest';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { iapReason, iapRefusal } from '../../../../../node/src/load/generator/http/iap.ts';
import { KeptResponse } from '../../../../../node/src/load/generator/http/kept-response.ts';
import { Origin } from '../../../../../node/src/load/generator/http/origin.ts';

const parseOptions = { isHead: false, keepBody: false, keepHeaders: HeaderSelection.of(['location']) };
const request = {
  origin: new Origin(new URL('https://shop.example')),
  method: 'GET',
  path: '/',
  headers: [{ name: 'Host', value: 'www.shop.example' }],
  body: null,
  parseOptions,
  http1: null,
};

function responseOf(status: number, isMarked: boolean, location?: string): KeptResponse {
  const response = new KeptResponse(2, parseOptions);
  response.status = status;
  if (isMarked) response.addHeaders([{ name: 'x-goog-iap-generated-response', value: 'true' }]);
  if (location !== undefined) response.addHeaders([{ name: 'location', value: location }]);
  return response;
}

it.each<[string | undefined, boolean, boolean]>([
  ['https://login.example/', false, true],
  ['https://shop.example:8443/', false, true],
  [undefined, false, true],
  ['/_gcp_iap/done', false, false],
  ['https://www.shop.example/', false, false],
  ['https://login.example/', true, false],
  ['https://accounts.google.com.example/', true, false],
  ['https://accounts.google.com/o/oauth2/v2/auth', true, true],
  ['//ACCOUNTS.Google.com.:8443/', true, true],
])('a marked redirect to %s, if the step extracts: %s, is a refusal: %s', (location, extracts, isRefused) => {
  expect(iapRefusal(request, responseOf(302, true, location), extracts, false) !== null).toBe(isRefused);
});

it("an unmarked redirect is a refusal only if it leads from IAP on to Google's sign-in page", () => {
  const toGoogle = responseOf(302, false, 'https://accounts.google.com/');
  expect(iapRefusal(request, toGoogle, true, true)).toContain('IAP');
  expect(iapRefusal(request, toGoogle, false, false)).toBeNull();
  expect(iapRefusal(request, responseOf(302, false, 'https://login.example/'), false, true)).toBeNull();
});

it('gives a reason that fits the closing lines, and only for a refusal that IAP has marked', () => {
  for (const status of [302, 401, 403, 429]) {
    expect(iapReason(responseOf(status, true))).toMatch(/^(?=Identity-Aware Proxy.*; ).{1,100}$/);
    expect(iapReason(responseOf(status, false))).toBeNull();
  }
  expect(iapReason(responseOf(502, true))).toBeNull();
});

it('does not keep the mark of a successful response', () => {
  expect(responseOf(200, true).headerLines()).toEqual([]);
});
