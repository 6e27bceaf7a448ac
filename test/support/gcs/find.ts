import { goModuleTool, withoutInlining } from '../go-module-tool.ts';

/** Returns the path of fake-gcs-server in the pinned version. @throws Unavailable */
export const findFakeGcs = (): Promise<string> =>
  goModuleTool({
    name: 'fake-gcs-server',
    module: 'github.com/fsouza/fake-gcs-server',
    version: 'v1.56.1',
    sum: 'h1:K03sAvbLvDz4hAynpCCUqnNRp+ik9JFSvHbkD/wTPOU=',
    flags: [withoutInlining],
    versionCommand: null,
  });
