import { changesSomething, type Request, valuesOf } from '../http/request.ts';
import type { Imported } from '../import-plan.ts';
import { type DraftStep, stepsOf } from '../plan/draft-plan.ts';

export interface Proof {
  readonly step: DraftStep;
  readonly isConfirmed: boolean;
  /** How the plan confirms the change, or what a person should look for in the application. */
  readonly detail: string;
}

const actingLink =
  /(?:\/|\b(?:action|do|op)=)(?:delete|remove|trash|toggle|done|complete|close|approve|vote|like)(?![\w-])/i;

/** Some sites also change things when a user follows a link, such as `/notes/7/delete`. */
export const mayChange = (request: Request): boolean =>
  changesSomething(request) ||
  [request.path, ...request.query.map(({ name, value }) => `${name}=${value}`)].some((part) => actingLink.test(part));

/** Says of each step that changes something whether the plan would notice if the site did not do the work. */
export function proofsOf({ scenarios }: Imported): readonly Proof[] {
  const steps = stepsOf(scenarios);
  return steps.flatMap((step, at): readonly Proof[] => {
    // A message such as `2probe` only runs the protocol.
    const { body } = step.request;
    const isHandshake = step.message !== undefined && body?.kind === 'text' && /^\d[a-z]*$/.test(body.text);
    if (!mayChange(step.request) || isHandshake) return [];
    const [doubt] = step.recorded?.doubtfulIds ?? [];
    const reader = steps.find(({ recorded }) => recorded?.confirms.has(step));
    if (step.isLogin === true || valuesOf(step.request).some(([, { name }]) => name === 'grant_type')) {
      const [secret] =
        /secret\.\w+/.exec(JSON.stringify(steps.slice(at + 1).map(({ request }) => request.headers))) ?? [];
      if (secret !== undefined)
        return [{ step, isConfirmed: false, detail: `later steps send ${secret}, which may be the recorded session` }];
      const isConfirmed = step.extract.length > 0 || JSON.stringify(step.assertions ?? []).includes('response.cookies');
      return [
        { step, isConfirmed, detail: isConfirmed ? 'it gets a session' : 'check that a wrong password fails the plan' },
      ];
    }
    if (doubt !== undefined)
      return [
        {
          step,
          isConfirmed: false,
          detail: `check that each iteration changes its own item, because the id in "${doubt}" may be the recorded one or another user's`,
        },
      ];
    if (reader === undefined) return [{ step, isConfirmed: false, detail: whatToLookFor(step, steps.slice(0, at)) }];
    const { text } = reader.recorded!.confirms.get(step)!;
    return [
      {
        step,
        isConfirmed: true,
        detail: `${reader === step ? 'its response' : `"${reader.name}"`} shows "${text}" with its mark`,
      },
    ];
  });
}

function whatToLookFor({ name, recorded, request }: DraftStep, earlier: readonly DraftStep[]): string {
  if (name === 'log out') return 'check that the sessions have ended';
  const sent = recorded?.sends.findLast(({ isFree, isOn }) => isFree || isOn);
  if (sent !== undefined) {
    // An edit repeats the old text, so only its other values show that it has worked.
    const before = earlier.findLast((each) => changesSomething(each.request) && each.recorded?.sends.includes(sent));
    const changed =
      before === undefined ? [] : fieldsOf(request).filter((field) => !fieldsOf(before.request).includes(field));
    return `look for one "${sent.text}"${changed.length > 0 ? ` with ${changed.slice(0, 3).join(', ')}` : ''} for each iteration`;
  }
  const item = recorded?.ownIds.size
    ? earlier.flatMap((each) => each.recorded?.asserts ?? []).findLast(({ isIdentifying }) => isIdentifying)
    : undefined;
  return item === undefined
    ? 'check that it has taken effect once for each iteration'
    : `check that it has changed every "${item.text}"`;
}

/** Lists the short, fixed values of a request's body, such as `amount 57`. */
const fieldsOf = (request: Request): readonly string[] =>
  valuesOf({ ...request, path: '', query: [], headers: [] }).flatMap(([value, { name }]) =>
    /^[^$]{1,30}$/.test(value) ? [`${name} ${value}`] : [],
  );
