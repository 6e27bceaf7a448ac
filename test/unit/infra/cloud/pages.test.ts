import { expect, it } from 'vitest';
import { allPages, type NextPage } from '../../../../infra/src/cloud/google/pages.ts';

/** Reads a list with these pages, numbered from 1, and returns the tokens asked for. */
async function tokensAskedFor(answer: (page: number) => { readonly nextPageToken?: string }): Promise<NextPage[]> {
  const tokens: NextPage[] = [];
  const pages = allPages((next) => Promise.resolve(answer(tokens.push(next))));
  let read = 0;
  for await (const _ of pages) read += 1;
  expect(read).toBe(tokens.length);
  return tokens;
}

it('gives up on a list that does not end', async () => {
  await expect(tokensAskedFor(() => ({ nextPageToken: 'the same' }))).rejects.toThrow('does not end: 1000 pages');
});
