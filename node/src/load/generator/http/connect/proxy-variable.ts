const names = ['HTTPS_PROXY', 'https_proxy', 'HTTP_PROXY', 'http_proxy', 'ALL_PROXY', 'all_proxy'];

/** A proxy variable may hold a password, so a generator gets only its name, as the value of this variable. */
const marker = 'TUTTI_PROXY_VARIABLE';

const nameIn = (environment: NodeJS.ProcessEnv): string | undefined =>
  environment[marker] ?? names.find((name) => (environment[name] ?? '') !== '');

/** Returns what a generator needs in its environment for `unusedProxyHint`. */
export function proxyMarker(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const name = nameIn(environment);
  return name === undefined ? {} : { [marker]: name };
}

/** Returns a hint to append to a connection error if the environment names a proxy, and otherwise an empty string. */
export function unusedProxyHint(environment: NodeJS.ProcessEnv): string {
  const name = nameIn(environment);
  return name === undefined
    ? ''
    : `; ${name} is set but not used; to use it, write proxy: \${env.${name}} in config, and add ${name} to PLAN_ENV`;
}
