import type { EngineEvent } from '@pulumi/pulumi/automation/index.js';

type StepEventMetadata = NonNullable<EngineEvent['resourcePreEvent']>['metadata'];

const past: Readonly<Record<string, string>> = {
  create: 'created',
  'create-replacement': 'created replacement',
  update: 'updated',
  delete: 'deleted',
  'delete-replaced': 'deleted replaced',
  retain: 'kept',
  replace: 'replaced',
};
const planned: Readonly<Record<string, string>> = {
  create: 'create',
  update: 'update',
  delete: 'delete',
  replace: 'replace',
  retain: 'keep',
};

/** Turns Pulumi's events into lines for users: what happened to each resource, how long it took, and errors. */
export class EventFormatter {
  readonly #begun = new Map<string, number>();
  readonly #isPreview: boolean;

  constructor(isPreview: boolean) {
    this.#isPreview = isPreview;
  }

  /** Returns the line for an event, or null if users do not need to see it. */
  format(event: EngineEvent): string | null {
    const { diagnosticEvent, resourcePreEvent, resOutputsEvent, resOpFailedEvent } = event;
    if (diagnosticEvent !== undefined) return describeDiagnostic(diagnosticEvent);
    if (resourcePreEvent !== undefined) {
      const { urn, type } = resourcePreEvent.metadata;
      this.#begun.set(urn, event.timestamp);
      const what = planned[operationOf(resourcePreEvent.metadata)];
      return this.#isPreview && what !== undefined && isProviderResource(type)
        ? `  ${what} ${nameOf(urn, type)}`
        : null;
    }
    if (resOutputsEvent !== undefined && !this.#isPreview) {
      const { urn, type } = resOutputsEvent.metadata;
      const what = past[operationOf(resOutputsEvent.metadata)];
      if (what === undefined || !isProviderResource(type)) return null;
      const tookSecs = event.timestamp - (this.#begun.get(urn) ?? event.timestamp);
      return `  ${what} ${nameOf(urn, type)}${tookSecs >= 1 ? ` (${tookSecs} s)` : ''}`;
    }
    if (resOpFailedEvent !== undefined) {
      const { op, urn, type } = resOpFailedEvent.metadata;
      return `  FAILED: ${op} ${nameOf(urn, type)}`;
    }
    return null;
  }
}

/** The engine reports a retained resource as deleted, since it leaves the state. */
function operationOf({ op, old }: StepEventMetadata): string {
  return op === 'delete' && old?.retainOnDelete === true ? 'retain' : op;
}

const shown: ReadonlySet<string> = new Set(['info', 'warning', 'error']);

function describeDiagnostic({
  message,
  severity,
  urn,
  ephemeral,
}: NonNullable<EngineEvent['diagnosticEvent']>): string | null {
  const text = withoutColors(message).trim();
  if (text === '' || ephemeral === true || !shown.has(severity)) return null;
  const about = urn === undefined || urn === '' || severity === 'info' ? '' : `${urn.split('::').at(-1) ?? ''}: `;
  return severity === 'info' ? text : `${severity}: ${about}${text}`;
}

/** Removes the color codes of the engine, such as "<{%fg 1%}>". */
export const withoutColors = (text: string): string => text.replace(/<\{%[^%]*%\}>/g, '');

/** Whether a resource of this type exists in the cloud, unlike the components of this program and the stack itself. */
const isProviderResource = (type: string): boolean => !type.startsWith('tutti:') && !type.startsWith('pulumi:');

/** Returns a name such as "Instance tutti-dev-us-east1-1". */
function nameOf(urn: string, type: string): string {
  return `${type.split(':').at(-1) ?? type} ${urn.split('::').at(-1) ?? urn}`;
}

/** Returns a summary such as "12 to create, 1 to update; 40 unchanged". */
export function describeChanges(changes: Readonly<Record<string, number>>): string {
  const { same = 0 } = changes;
  const some = Object.entries(changes).filter(([op, count]) => op !== 'same' && op !== 'read' && count > 0);
  const list = some.map(([op, count]) => `${count} to ${planned[op] ?? op}`).join(', ');
  return `${list === '' ? 'no changes' : list}${same > 0 ? `; ${same} unchanged` : ''}`;
}
