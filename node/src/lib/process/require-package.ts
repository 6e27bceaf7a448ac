import { createRequire } from 'node:module';

export { isBuiltin as isNodeModule } from 'node:module';

/**
 * Loads a package synchronously, for code that needs it only for some plans and cannot wait for an `import()`. Write the
 * name into the call, since that is where the bundler looks for it.
 */
export const requirePackage: (name: string) => unknown = createRequire(import.meta.url);
