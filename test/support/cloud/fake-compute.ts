interface MetadataItem {
  readonly key: string;
  readonly value: string;
}

const defaultServiceAccount = '123-compute@developer.gserviceaccount.com';

export interface FakeMachine {
  readonly name: string;
  readonly zone: string;
  readonly labels: Readonly<Record<string, string>>;
  status: string;
  machineType?: string;
  lastStartTimestamp?: string;
  lastStopTimestamp?: string;
  metadata?: { readonly fingerprint?: string; readonly items: readonly MetadataItem[] };
  networkInterfaces?: readonly { readonly networkIP: string; readonly subnetwork?: string }[];
}

export interface Answer {
  readonly status: number;
  readonly body: object | string;
  readonly headers?: Readonly<Record<string, string>>;
}

export const answer = (body: object | string, status = 200): Answer => ({ status, body });
export const refuse = (status: number, message: string, reason = ''): Answer =>
  answer({ error: { code: status, message, errors: [{ reason }] } }, status);

/** Compute Engine's answer to requests that come too fast. */
export const rateLimited = refuse(
  403,
  "Quota exceeded for quota metric 'Read requests' and limit 'Read requests per minute' of service 'compute.googleapis.com'",
  'rateLimitExceeded',
);

interface Asked {
  /** The method and the path, such as "POST /compute/v1/...". */
  readonly what: string;
  /** The path after the version. */
  readonly rest: string;
  readonly query: URLSearchParams;
  readonly body: string;
}

/** Compute Engine in memory. */
export class FakeCompute {
  readonly machines: FakeMachine[] = [];
  #addresses = 0;
  readonly disks: {
    readonly name: string;
    readonly zone: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly type?: string;
  }[] = [];
  /** The subnets of each network, as "regions/REGION/subnetworks/NAME". */
  readonly networks = new Map<string, string[]>();
  /** The user's subnets, addresses, routers and firewall rules, by id. They can only be read. */
  readonly userResources = new Map<string, object>();
  /** Whether Cloud Run still has addresses in the subnets. */
  areSubnetsInUse = false;
  /** The properties of each instance template. Keys are paths such as "projects/p/global/instanceTemplates/t". */
  readonly templates = new Map<string, object>();
  /** Zones that aggregated lists report as unreachable. */
  unreachable: string[] = [];
  /** Keys are regions; "" stands for the whole project. */
  readonly quotas = new Map<string, object[]>();
  serialPortOf = (machine: string): string => `boot of ${machine}\n`;
  lastOperation = 'compute.instances.preempted';
  /** Errors of the next operations, one for each. */
  readonly operationErrors: string[] = [];
  /**
   * Called with "insert", "start", "resume", "stop" or "delete", after the machine has its new state. The operation is done
   * when this resolves.
   */
  onMachine: (machine: FakeMachine, verb: string) => Promise<void> = () => Promise.resolve();
  /** Keys are the names of operations. */
  readonly #operations = new Map<
    string,
    { readonly done: Promise<void>; readonly error: string | null; waits: number }
  >();

  /** Resolves when the operation in this path is done. */
  protected async operationOf(path: string): Promise<void> {
    await this.#operations.get(path.split('/').at(-2)!)?.done;
  }

  protected compute({ what, rest, query, body }: Asked): Answer {
    const [, kind] = /^projects\/[^/]+\/aggregated\/(\w+)$/.exec(rest) ?? [];
    if (kind !== undefined) {
      const unreachables = this.unreachable.map((zone) => `projects/my-project/zones/${zone}`);
      return answer({ items: this.#aggregated(kind), ...(unreachables.length > 0 && { unreachables }) });
    }
    const [, operation = '', isWait] = /\/operations\/([^/]+)(\/wait)?$/.exec(rest) ?? [];
    if (isWait !== undefined) return this.#wait(operation);
    if (what.startsWith('GET') && this.userResources.has(rest)) return answer(this.userResources.get(rest)!);
    if (/\/(routers|firewalls)$/.test(rest))
      return answer({ items: [...this.userResources].filter(([id]) => id.startsWith(rest)).map(([, one]) => one) });
    if (rest.includes('/addresses/')) return refuse(404, `The resource '${rest}' was not found`, 'notFound');
    if (/\/(sub)?networks\//.test(rest)) return this.#network(what, rest);
    if (rest.includes('/instanceTemplates/')) {
      const properties = this.templates.get(rest);
      return properties === undefined ? refuse(404, `no ${rest}`, 'notFound') : answer({ name: 't', properties });
    }
    const [, zone, name = '', verb = ''] = /zones\/([^/]+)\/instances(?:\/([^/]+))?(?:\/(\w+))?$/.exec(rest) ?? [];
    if (zone !== undefined) return this.#instance(`${what.split(' ', 1)[0]!} ${verb}`.trim(), zone, name, query, body);
    if (/zones\/[^/]+\/operations$/.test(rest)) return answer({ items: this.#operationsOf(query.get('filter') ?? '') });
    const [, region = ''] = /^projects\/[^/]+(?:\/regions\/([^/]+))?$/.exec(rest) ?? [];
    return /^projects\/[^/]+(\/regions\/[^/]+)?$/.test(rest)
      ? answer({ quotas: this.quotas.get(region) ?? [], ...(region === '' && { defaultServiceAccount }) })
      : refuse(501, `unsupported request: ${what}`);
  }

  #network(what: string, rest: string): Answer {
    const [, project = '', path = ''] = /^(projects\/[^/]+)\/(.+)$/.exec(rest)!;
    const name = path.replace('global/networks/', '');
    const subnets = this.networks.get(name) ?? [...this.networks.values()].find((all) => all.includes(path));
    if (subnets === undefined) return refuse(404, `no ${rest}`, 'notFound');
    if (what.startsWith('GET'))
      return answer({ subnetworks: subnets.map((one) => `https://www.googleapis.com/compute/v1/${project}/${one}`) });
    const isSubnet = subnets.includes(path);
    if (isSubnet ? this.areSubnetsInUse : subnets.length > 0)
      return refuse(400, `The resource '${rest}' is already being used`, 'resourceInUseByAnotherResource');
    if (isSubnet) subnets.splice(subnets.indexOf(path), 1);
    else this.networks.delete(name);
    const operation = `operation-${this.#operations.size + 1}`;
    this.#operations.set(operation, { done: Promise.resolve(), error: null, waits: 0 });
    return answer({ name: operation, status: 'RUNNING' });
  }

  #instance(verb: string, zone: string, name: string, query: URLSearchParams, body: string): Answer {
    if (verb === 'GET' && name === '') {
      const items = this.machines.filter((one) => one.zone === zone).map((one) => this.#resource(one));
      return answer({ items });
    }
    if (verb === 'POST') return this.#insert(zone, query.get('sourceInstanceTemplate') ?? '', body);
    const machine = this.machines.find((one) => one.name === name && one.zone === zone);
    if (machine === undefined) return refuse(404, `no ${name} in ${zone}`, 'notFound');
    switch (verb) {
      case 'GET':
        return answer(this.#resource(machine));
      case 'GET serialPort':
        return machine.status === 'RUNNING'
          ? answer({ contents: this.serialPortOf(name) })
          : refuse(400, `The resource '${name}' is not ready`, 'resourceNotReady');
      case 'DELETE':
        return this.#change(machine, 'delete', () => this.machines.splice(this.machines.indexOf(machine), 1));
      case 'POST setMetadata': {
        const metadata = JSON.parse(body) as NonNullable<FakeMachine['metadata']>;
        if (metadata.fingerprint !== machine.metadata?.fingerprint) return refuse(412, 'the fingerprint is old');
        return this.#change(machine, 'setMetadata', () => (machine.metadata = { ...metadata, fingerprint: 'bmV3' }));
      }
      case 'POST stop':
        return this.#change(machine, 'stop', () => (machine.status = 'TERMINATED'));
      case 'POST start':
      case 'POST resume':
        if ((verb === 'POST resume') !== (machine.status === 'SUSPENDED'))
          return refuse(400, `The resource '${name}' is not ready`, 'resourceNotReady');
        return this.#change(machine, verb.replace('POST ', ''), () => this.#run(machine));
      default:
        return refuse(501, `unsupported request for an instance: ${verb}`);
    }
  }

  /** Like Google, replaces the properties of the template by those in the request, and whole lists at once. */
  #insert(zone: string, template: string, body: string): Answer {
    const properties = this.templates.get(template);
    if (properties === undefined) return refuse(404, `no ${template}`, 'notFound');
    const given = JSON.parse(body) as FakeMachine;
    if (this.machines.some(({ name }) => name === given.name)) return refuse(409, `${given.name} already exists`);
    const machine: FakeMachine = {
      ...properties,
      ...given,
      zone,
      metadata: { fingerprint: 'b2xk', items: given.metadata?.items ?? [] },
      networkInterfaces: [{ networkIP: `127.0.1.${(this.#addresses += 1)}` }],
    };
    this.machines.push(machine);
    return this.#change(machine, 'insert', () => this.#run(machine));
  }

  #run(machine: FakeMachine): void {
    machine.status = 'RUNNING';
    machine.lastStartTimestamp = new Date().toISOString();
  }

  #change(machine: FakeMachine, verb: string, act: () => unknown): Answer {
    const name = `operation-${this.#operations.size + 1}`;
    const error = this.operationErrors.shift() ?? null;
    if (error === null) act();
    const done = error === null ? this.onMachine(machine, verb) : Promise.resolve();
    this.#operations.set(name, { done, error, waits: 0 });
    return answer({ name, status: 'RUNNING', operationType: verb });
  }

  /** Google answers a long wait before the operation is done. */
  #wait(name: string): Answer {
    const operation = this.#operations.get(name);
    if (operation === undefined) return refuse(404, `no ${name}`, 'notFound');
    operation.waits += 1;
    const error = operation.error === null ? {} : { error: { errors: [{ message: operation.error }] } };
    return answer(operation.waits === 1 ? { name, status: 'RUNNING' } : { name, status: 'DONE', ...error });
  }

  #operationsOf(filter: string): readonly object[] {
    const [, targetId = ''] = /targetId = "(.+)"/.exec(filter) ?? [];
    const of = (insertTime: string, operationType: string): object => ({
      name: 'o',
      status: 'DONE',
      targetId,
      insertTime,
      operationType,
    });
    return [of('2026-11-22T01:00:00Z', 'start'), of('2026-11-22T05:00:00Z', this.lastOperation)];
  }

  #aggregated(kind: string): object {
    const all: readonly { readonly zone: string }[] =
      kind === 'instances' ? this.machines : kind === 'disks' ? this.disks : [];
    const items: Record<string, object> = { 'regions/nowhere1': { warning: { code: 'NO_RESULTS_ON_PAGE' } } };
    for (const one of all.filter(({ zone }) => !this.unreachable.includes(zone))) {
      const place = (items[`zones/${one.zone}`] ??= { [kind]: [] }) as Record<string, object[]>;
      place[kind]!.push({ ...one, ...this.#placeOf(one.zone), id: `1${all.indexOf(one)}` });
    }
    return items;
  }

  #resource(machine: FakeMachine): object {
    return { ...machine, ...this.#placeOf(machine.zone), id: `1${this.machines.indexOf(machine)}` };
  }

  #placeOf(zone: string): object {
    return {
      zone: `https://www.googleapis.com/compute/v1/projects/my-project/zones/${zone}`,
      scheduling: { maxRunDuration: { seconds: '86400' } },
    };
  }
}
