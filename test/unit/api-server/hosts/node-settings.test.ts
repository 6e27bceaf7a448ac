import { expect, it } from 'vitest';
import { nodeSettings } from '../../../../node/src/api-server/hosts/open-provider.ts';

it('nodes on other machines get settings, but no paths of this machine and no settings of the api-server', () => {
  const forNodes = {
    CLUSTER_REGION: 'eu',
    GENERATORS: '2',
    API_AUTH_TOKEN_FILE: '/run/secrets/token',
    TUTTI_TRUST_NETWORK: 'true',
    CONSUL_HTTP_TOKEN: 'x',
    OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318',
    GOOGLE_APPLICATION_CREDENTIALS: '/key',
    https_proxy: 'http://proxy',
    NODE_EXTRA_CA_CERTS: '/ca',
  };
  const others = {
    PATH: '/bin',
    HOME: '/root',
    NODE_VERSION: '24',
    DOCKER_HOST: 'unix:///x',
    HOSTNAME: 'a',
    LOG_LEVEL: '',
    API_SERVER_ADDR: '0.0.0.0:7070',
    API_SERVER_PROVIDER: 'docker',
    TUTTI_NODES: 'http://nodes:8080',
    GOOGLE_COMPUTE_CUSTOM_ENDPOINT: 'http://127.0.0.1:1',
  };
  expect(nodeSettings({ ...forNodes, ...others }, [])).toEqual(forNodes);
});

it('they get the variables that plans may read, but no others, and keep those of their own machine', () => {
  const forNodes = { PLAN_ENV: 'TARGET,UNSET,PATH', TARGET: 'https://shop.example' };
  const environment = { ...forNodes, PATH: '/bin', PASSWORD: 'not listed' };
  expect(nodeSettings(environment, ['TARGET', 'UNSET', 'PATH'])).toEqual(forNodes);
});
