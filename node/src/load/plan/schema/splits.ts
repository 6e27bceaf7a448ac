import * as z from 'zod';
import { clipWord } from '../../../lib/text/clip.ts';
import { isHeaderName } from '../../syntax/values/headers.ts';
import type { Plan } from '../plan.ts';
import { splitLimits } from '../splits.ts';
import { checkedText } from './fields.ts';

const byHeader = z.strictObject({
  header: checkedText({ title: 'the name of a header', description: 'The response header with the value.' }, (name) =>
    isHeaderName(name) ? null : `"${clipWord(name)}" is not the name of a header; write one such as X-Served-By`,
  ),
});

const split = z.union([byHeader, z.string()]).meta({
  title: "{ header: X-Served-By }, or a template such as '${account.tenant}'",
  description: 'A header of the response, or a value of the plan. Template.',
});

export const splitBySchema = z.record(z.string(), split).meta({
  title: 'a mapping of names to headers or templates',
  description: `Up to ${splitLimits.names} names, each with \`{ header: NAME }\` or a template. Reports show the requests of each step for up to ${splitLimits.values} values of each name.`,
  mask: 'prose',
});

export const defaultSplitsSchema = z.boolean().meta({
  title: 'true or false',
  description: "Also splits by the server's address, and by the usual headers of instances, revisions and caches.",
  mask: 'prose',
});

export function buildSplits(input: z.output<typeof splitBySchema> = {}): Pick<Plan, 'splits'> {
  const splits = Object.entries(input).map(([name, by]) =>
    typeof by === 'string' ? { name, value: by } : { name, header: by.header.toLowerCase() },
  );
  return splits.length === 0 ? {} : { splits };
}
