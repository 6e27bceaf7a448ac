// The permissions that the reference of each API names for its requests.
import { type Need, need } from './principal.ts';

/** The pattern matches the method, the API and the path after the version, and `needs` gets its groups. */
type Route = readonly [pattern: RegExp, needs: (...groups: string[]) => readonly Need[]];

const actAs = need('iam.serviceAccounts', 'actAs');
const scopes: Readonly<Record<string, string>> = { zones: 'zone', regions: 'region', global: 'global' };

const routes: readonly Route[] = [
  [/^GET compute projects\/[^/]+$/, () => [need('compute.projects', 'get')]],
  [/^GET compute projects\/[^/]+\/regions\/[^/]+$/, () => [need('compute.regions', 'get')]],
  [/^GET compute .*\/aggregated\/(\w+)$/, (kind) => [need(`compute.${kind}`, 'list')]],
  [/^GET compute .*\/zones\/[^/]+\/instances$/, () => [need('compute.instances', 'list')]],
  [/^GET compute .*\/zones\/[^/]+\/operations$/, () => [need('compute.zoneOperations', 'list')]],
  [
    /^POST compute projects\/[^/]+\/(zones|regions|global)\/(?:[^/]+\/)?operations\/[^/]+\/wait$/,
    (scope) => [need(`compute.${scopes[scope]!}Operations`, 'get')],
  ],
  [/^GET compute .*\/instances\/[^/]+\/serialPort$/, () => [need('compute.instances', 'getSerialPortOutput')]],
  [/^POST compute .*\/instances\/[^/]+\/setMetadata$/, () => [need('compute.instances', 'setMetadata'), actAs]],
  [
    /^POST compute .*\/instances\/([^/]+)\/(start|stop|resume)$/,
    (name, verb) => [need('compute.instances', verb, name)],
  ],
  [
    /^POST compute .*\/instances$/,
    () => [
      need('compute.instances', 'create setLabels setMetadata setServiceAccount'),
      need('compute.instanceTemplates', 'useReadOnly'),
      need('compute.disks', 'create'),
      need('compute.subnetworks', 'use useExternalIp'),
      actAs,
    ],
  ],
  [
    /^(GET|DELETE) compute .*\/(addresses|instances|instanceTemplates|networks|subnetworks)\/[^/]+$/,
    (method, kind) => [need(`compute.${kind}`, method.toLowerCase())],
  ],
  [/^GET compute .*\/(routers|firewalls)$/, (kind) => [need(`compute.${kind}`, 'list')]],
  [/^POST compute .*\/subnetworks\/[^/]+\/testIamPermissions$/, () => [need('compute.subnetworks', 'list')]],
  [/^GET run .*\/(services|workerPools)$/, (kind) => [need(`run.${kind.toLowerCase()}`, 'list')]],
  [/^PATCH run .*\/workerPools\/[^/]+$/, () => [need('run.workerpools', 'update'), actAs]],
  [/^POST logging entries:list$/, () => [need('logging.logEntries', 'list')]],
  [/^GET serviceusage .*\/services:batchGet$/, () => [need('serviceusage.services', 'get')]],
  [/^GET serviceusage .*\/consumerQuotaMetrics$/, () => [need('serviceusage.quotas', 'get')]],
  [/^POST cloudresourcemanager .*:testIamPermissions$/, () => []],
  [/^GET (cloudresourcemanager|cloudbilling) projects\//, () => [need('resourcemanager.projects', 'get')]],
  [/^GET orgpolicy .*:getEffectivePolicy$/, () => [need('orgpolicy.policy', 'get')]],
  [/^GET secretmanager (.+)\/versions\/[^/]+:access$/, (secret) => [need('secretmanager.versions', 'access', secret)]],
  [/^GET secretmanager (.+)\/versions\/[^/]+$/, (secret) => [need('secretmanager.versions', 'get', secret)]],
  [/^POST secretmanager (.+):addVersion$/, (secret) => [need('secretmanager.versions', 'add', secret)]],
  [/^POST secretmanager projects\/[^/]+\/secrets$/, () => [need('secretmanager.secrets', 'create')]],
  [/^\w+ secretmanager (.+):([gs]etIamPolicy)$/, (secret, verb) => [need('secretmanager.secrets', verb, secret)]],
  [/^GET secretmanager (.+\/secrets\/[^/]+)$/, (secret) => [need('secretmanager.secrets', 'get', secret)]],
  [/^GET storage b$/, () => [need('storage.buckets', 'list')]],
  [/^GET storage (b\/[^/]+)\/o$/, (bucket) => [need('storage.objects', 'list', bucket)]],
  [
    /^(GET|DELETE) storage (b\/[^/]+)\/o\//,
    (method, bucket) => [need('storage.objects', method.toLowerCase(), bucket)],
  ],
  [/^POST storage (b\/[^/]+)\/o if absent$/, (bucket) => [need('storage.objects', 'create', bucket)]],
  [/^POST storage (b\/[^/]+)\/o$/, (bucket) => [need('storage.objects', 'create delete', bucket)]],
  [/^DELETE storage (b\/[^/]+)$/, (bucket) => [need('storage.buckets', 'delete', bucket)]],
];

/**
 * Returns what a request needs, or null if the request is not known here. `api` is the name of its API without
 * ".googleapis.com". An upload counts as an overwrite unless its precondition rules that out.
 */
export function needsOfRequest(method: string, api: string, url: URL): readonly Need[] | null {
  const path = decodeURIComponent(url.pathname).replace(/^.*?\/v\d\w*\//, '');
  const isNew = method === 'POST' && url.searchParams.get('ifGenerationMatch') === '0';
  const request = `${method} ${api} ${path}${isNew ? ' if absent' : ''}`;
  for (const [pattern, needs] of routes) {
    const match = pattern.exec(request);
    if (match !== null) return needs(...match.slice(1));
  }
  return null;
}
