import { goModuleTool, withoutInlining } from '../go-module-tool.ts';

/** Later versions require modules of Consul's own repository that were never published. */
const version = '1.20.6';

/** Returns the path of Consul in the pinned version. @throws Unavailable */
export const findConsul = (): Promise<string> =>
  goModuleTool({
    name: 'consul',
    module: 'github.com/hashicorp/consul',
    version: `v${version}`,
    sum: 'h1:eR9c/s/EObDfbLcpIlz1TMRVChT3n1zfeu4JIBTKOOM=',
    flags: [withoutInlining],
    versionCommand: { args: ['version'], prints: `Consul v${version}\n` },
  });
