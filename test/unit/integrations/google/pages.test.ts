import { expect, it } from 'vitest';
import { allPages } from '../../../../node/src/integrations/google/request.ts';

/** Reads a list with these pages, numbered from 1, and returns the tokens asked for. */
async function tokensAskedFor(answer: (page: number) => { readonly nextPageToken?: string }): Promise<object[]> {
  const tokens: object[] = [];
  const pages = allPages((next) => Promise.resolve(answer(tokens.push(next))));
  let read = 0;
  for await (const _ of pages) read += 1;
  expect(read).toBe(tokens.length);
  return tokens;
}

it('gives up on a list that does not end', async () => {
  await expect(tokensAskedFor(() => ({ nextPageToken: 'the same' }))).rejects.toThrow('more than 1000 pages');
});
