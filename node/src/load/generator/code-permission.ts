import { TuttiError } from '../../lib/errors.ts';
import { clip } from '../../lib/text/clip.ts';
import type { Plan } from '../plan/plan.ts';

/** Throws NOT_SET_UP if the plan has code that `machine`, such as "this machine", does not allow. */
export function requireCodeAllowed({ code }: Pick<Plan, 'code'>, isAllowed: boolean, machine: string): void {
  if (code === undefined || isAllowed) return;
  throw new TuttiError(
    'NOT_SET_UP',
    `${machine} does not allow code, but the plan has some (${clip(code.modules[0]!.path, 200)}); ` +
      'if you trust the plan, start tutti there with --allow-code or PLAN_ALLOW_CODE=true',
  );
}
