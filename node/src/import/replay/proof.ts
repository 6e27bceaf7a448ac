import { actionOf, isActingLink, routeOf } from '../har/step-names.ts';
import { changesSomething, graphqlOperations, type Request, rpcMethodOf, valuesOf } from '../http/request.ts';
import { bodyOf } from '../http/response.ts';
import type { Imported } from '../import-plan.ts';
import { type DraftStep, sentValuesOf, stepsOf } from '../plan/draft-plan.ts';
import { recordOf } from '../text/json.ts';
import { subjectOfRequest } from '../values/id-names.ts';

export interface Proof {
  readonly step: DraftStep;
  readonly isConfirmed: boolean;
  /** How the plan confirms the change, or what a person should look for in the application. */
  readonly detail: string;
}

/** Returns whether a person would count a step as a change. */
export function mayChange({ request, recorded, message, isLogout }: DraftStep): boolean {
  if (!changesSomething(request)) return isLogout === true || isActingLink(request);
  const text = request.body?.kind === 'text' ? request.body.text : '';
  // Messages such as `2probe` and `40` only run the protocol.
  const { query } = message?.connection.request ?? request;
  if (query.some(({ name }) => name === 'EIO') && /^\d+[a-z]*$/.test(text)) return false;
  const [response] = recorded?.responses ?? [];
  const call = rpcMethodOf(request).at(-1);
  if (response === undefined || call === undefined) return (response?.status ?? 0) < 400;
  // A call that is named after what it returns, such as `order.attachments`, only reads.
  const { result, error } = recordOf(bodyOf(response).json);
  return !error && !(/^[a-z]+[^asu]s$/.test(call) && result instanceof Object && recorded!.sends.length === 0);
}

/** Says of each step that changes something whether the plan would notice if the site did not do the work. */
export function proofsOf({ scenarios }: Imported): readonly Proof[] {
  const steps = stepsOf(scenarios);
  return steps.filter(mayChange).map((step) => {
    const [isConfirmed, detail] = proofOf(step, steps);
    return { step, isConfirmed, detail };
  });
}

function proofOf(step: DraftStep, steps: readonly DraftStep[]): readonly [isConfirmed: boolean, detail: string] {
  const at = steps.indexOf(step);
  if (step.isLogin === true || valuesOf(step.request).some(([, { name }]) => name === 'grant_type')) {
    const [secret] =
      /secret\.\w+/.exec(JSON.stringify(steps.slice(at + 1).map(({ request }) => request.headers))) ?? [];
    if (secret !== undefined) return [false, `later steps send ${secret}, which may be the recorded session`];
    const isConfirmed = step.extract.length > 0 || JSON.stringify(step.assertions ?? []).includes('response.cookies');
    return [isConfirmed, isConfirmed ? 'it gets a session' : 'check that a wrong password fails the plan'];
  }
  const doubt = sentValuesOf(step).find(({ isDoubtful }) => isDoubtful);
  const reader = steps.find(({ recorded }) => recorded?.confirms.has(step));
  if (doubt !== undefined || reader === undefined) {
    const warning = doubt && `; the id in "${doubt.name}" may be the recorded one or another user's`;
    return [false, whatToLookFor(step, steps.slice(0, at)) + (warning ?? '')];
  }
  const { text } = reader.recorded!.confirms.get(step)!;
  return [true, `${reader === step ? 'its response' : `"${reader.name}"`} shows "${text}" with its random part`];
}

/** Names the item of a change, and the values that the item should have afterwards. */
function whatToLookFor(step: DraftStep, earlier: readonly DraftStep[]): string {
  const { request, recorded, message, isLogout } = step;
  if (isLogout) return 'check that the account has no open sessions left';
  const sent = recorded?.sends.findLast(({ isFree, isOn }) => isFree || isOn);
  const text = sent?.text ?? sentValuesOf(step).findLast(({ item }) => item)?.item;
  // Before an id, the path names the kind of item: `cart` in `/carts/${id}/pay`.
  const path = request.path.replace(/\$\{[^$]*$/, '').replace(/\$\{.*\}/, '');
  const subject = isCall(request) ? subjectOfRequest(request) : actionOf(routeOf({ ...request, path })).thing;
  const item = text === undefined ? subject || 'item' : `"${text}"`;
  if (request.method === 'DELETE') return `check that each iteration's ${item} is gone`;
  // An edit repeats the old values, so only its other values show that it has worked.
  const old = earlier.filter((each) => each.baseName !== step.baseName).flatMap((each) => fieldsOf(each.request));
  const isEdit = sent === undefined || earlier.some((each) => mayChange(each) && each.recorded?.sends.includes(sent));
  const fields = isEdit
    ? fieldsOf(request)
        .filter((field) => !old.includes(field))
        .slice(0, 3)
    : [];
  if (fields.length > 0) return `look for each iteration's ${item} with ${fields.join(', ')}`;
  if (sent !== undefined) return `look for one ${item} for each iteration`;
  if (message !== undefined && text === undefined)
    return "look for this message in the site's log, once for each iteration";
  return sentValuesOf(step).some(({ isNewId }) => isNewId)
    ? `check that each iteration's ${item} ends up like the one that you recorded`
    : `look for one new or changed ${item} for each iteration`;
}

const isCall = (request: Request): boolean => rpcMethodOf(request).length + graphqlOperations(request).length > 0;

/** Lists the short, fixed values of a request's body, such as `amount=57`. */
function fieldsOf(request: Request): readonly string[] {
  const isOfCall = isCall(request);
  return valuesOf({ ...request, path: '', query: [], headers: [] }).flatMap(([value, { name, keys = [] }]) =>
    /^[^$]{1,30}$/.test(value) && name !== '' && !(isOfCall && keys.length === 1) ? `${name}=${value}` : [],
  );
}
