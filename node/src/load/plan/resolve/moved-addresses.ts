import type { PlanDraft } from '../draft/draft.ts';
import { allSteps } from '../draft/steps.ts';
import { writtenOrigin } from '../origins.ts';
import type { Path } from '../problems.ts';
import { addressIn, originFiller } from '../rules/origin-rules.ts';
import { variablesOf, scanTemplate } from '../../syntax/template.ts';
import { textsIn } from '../raw-values.ts';

interface MovedAddress {
  readonly path: Path;
  readonly from: string;
  readonly to: string;
}

/** Lists the addresses of steps and tokens that spell out the origin of the plan's `baseUrl`, and moves them to another. */
export function movedAddresses(plan: PlanDraft, baseUrl: string): readonly MovedAddress[] {
  const filled = originFiller(plan);
  const [before, after] = [filled(plan.config?.baseUrl ?? ''), baseUrl].map((url) => url.trim().replace(/\/+$/, ''));
  const origin = writtenOrigin(before!);
  if (before === '' || before === after) return [];
  const owners = [{ auth: plan.config?.auth, path: ['config'] as Path }].concat(
    (plan.scenarios ?? []).map(({ auth }, index) => ({ auth, path: ['scenarios', index] })),
  );
  const tokenUrls = owners.map(({ auth, path }) => ({
    text: auth?.tokenUrl ?? '',
    path: [...path, 'auth', 'tokenUrl'],
  }));
  return [...allSteps(plan).flatMap(addressIn), ...tokenUrls].flatMap(({ text, path }) => {
    const url = filled(text);
    const isBelow = url.startsWith(before!) && /^(?:[/?]|$)/.test(url.slice(before!.length));
    if (!isBelow && (origin === null || writtenOrigin(url) !== origin)) return [];
    const moved = isBelow
      ? after! + url.slice(before!.length)
      : url.replace(start, () => start.exec(after!)?.[0] ?? after!);
    return moved === url ? [] : { path, from: text, to: moved };
  });
}

const start = /^\w+:\/\/[^/?]*/;

/**
 * Returns the place of a value that spells out the origin of `baseUrl` and may become the address of a step, which
 * `movedAddresses` cannot follow. Returns null if there is none, or if the origin stays.
 */
export function valueAtOldOrigin(plan: PlanDraft, baseUrl: string): Path | null {
  const filled = originFiller(plan);
  const origin = writtenOrigin(filled(plan.config?.baseUrl ?? ''));
  if (origin === null || origin === writtenOrigin(baseUrl)) return null;
  const steps = allSteps(plan);
  const computed = steps.flatMap(addressIn).flatMap(({ text }) => /^\$\{.*/s.exec(filled(text))?.[0] ?? []);
  const names = new Set(computed.flatMap((text) => variablesOf(scanTemplate(text).parts.slice(0, 1))));
  const sources = [
    ...Object.entries(plan.variables ?? {}).map(([name, value]) => ({ name, value, path: ['variables', name] })),
    ...Object.entries(plan.data ?? {}).map(([name, set]) => ({ name, value: set?.rows, path: ['data', name] })),
    ...steps.flatMap(({ step: { set, forEach }, path }) => [
      ...Object.entries(set ?? {}).map(([name, value]) => ({ name, value, path: [...path, 'set', name] })),
      { name: forEach?.as ?? '', value: `\${${forEach?.in ?? '[]'}}`, path: [...path, 'forEach', 'in'] },
    ]),
  ];
  // The set grows while it is read, which follows a value through `set` and `forEach`.
  for (const name of names)
    for (const { value, path } of sources.filter((each) => each.name === name))
      for (const { text } of textsIn(value, [])) {
        if (text.match(/(?:http|ws)s?:\/\/[^/?\s'"]*/gi)?.some((url) => writtenOrigin(url) === origin)) return path;
        for (const each of variablesOf(scanTemplate(text).parts)) names.add(each);
      }
  return null;
}
