import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { accessProblem } from '../../../../../node/src/consensus/member/raft-api/client-services.ts';

const token = 'a-token-for-this-test';
const metadata = new Metadata();
metadata.set('authorization', `Bearer ${token}`);

it('a token is accepted from this machine alone, because it would cross the network in clear', () => {
  expect(accessProblem({ hasCertificate: false, isLoopback: true }, metadata, token)).toBe(null);
  expect(accessProblem({ hasCertificate: false, isLoopback: false }, metadata, token)).toMatch(/only with mutual TLS/);
  expect(accessProblem({ hasCertificate: true, isLoopback: false }, new Metadata(), null)).toBe(null);
});
