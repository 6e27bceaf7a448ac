import type { PlanDraft } from '../draft/draft.ts';
import { allSteps } from '../draft/steps.ts';
import { writtenOrigin } from '../origins.ts';
import type { Path } from '../problems.ts';
import { addressIn, originFiller } from '../rules/origin-rules.ts';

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
