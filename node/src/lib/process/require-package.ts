import { createRequire } from 'node:module';

/** Loads a package synchronously, for code that needs it only for some plans and cannot wait for an `import()`. */
export const requirePackage: (name: string) => unknown = createRequire(import.meta.url);
