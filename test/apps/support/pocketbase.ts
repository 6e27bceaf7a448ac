import { goModuleTool, withoutInlining } from '../../support/go-module-tool.ts';

/** Returns the path of PocketBase in the pinned version. @throws Unavailable */
export const findPocketBase = (): Promise<string> =>
  goModuleTool({
    name: 'pocketbase',
    module: 'github.com/pocketbase/pocketbase',
    version: 'v0.36.8',
    sum: 'h1:gCNqoesZ44saYOD3J7edhi5nDwUWKyQG7boM/kVwz2c=',
    package: 'github.com/pocketbase/pocketbase/examples/base',
    flags: [withoutInlining],
    versionCommand: null,
  });
