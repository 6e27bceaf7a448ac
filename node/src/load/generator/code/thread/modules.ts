import { createRequire, isBuiltin } from 'node:module';
import { pathToFileURL } from 'node:url';
import { type Module, SourceTextModule, SyntheticModule } from 'node:vm';
import { unpack } from '../../../../lib/packed.ts';
import type { PlanCode } from '../thread-messages.ts';

const urlOf = (path: string): string => pathToFileURL(`/${path}`).href;

/** Runs the modules from memory, and resolves with the exports of the first. Rejects with whatever they throw. */
export async function evaluateModules({ modules }: PlanCode): Promise<Readonly<Record<string, unknown>>> {
  const requireBuiltin = createRequire(urlOf(modules[0]!.path));
  // Bundled CommonJS packages look for a global `require` to get the modules of Node.js.
  Object.assign(globalThis, { require: requireBuiltin });

  const resolve = (specifier: string, importer: Module): Module => {
    const own = modules[compiled.indexOf(importer)]!.imports.find((each) => each.specifier === specifier);
    if (own !== undefined) return compiled[own.module]!;
    if (!isBuiltin(specifier))
      throw new Error(`"${specifier}" is neither a file of the plan nor a module of this Node.js`);
    const exported = requireBuiltin(specifier) as object;
    const values = { ...exported, default: exported };
    const builtin: SyntheticModule = new SyntheticModule(Object.keys(values), () => {
      for (const [name, value] of Object.entries(values)) builtin.setExport(name, value);
    });
    return builtin;
  };

  // Two dynamic imports may share a module, which must be linked only once.
  let linking: Promise<unknown> = Promise.resolve();
  const evaluate = async (module: Module): Promise<Module> => {
    const link = (): unknown => module.status === 'unlinked' && module.link(resolve);
    await (linking = linking.then(link, link));
    await module.evaluate();
    return module;
  };

  const compiled: readonly Module[] = modules.map(
    ({ path, source }) =>
      new SourceTextModule(unpack(source).toString(), {
        identifier: path,
        initializeImportMeta: (meta) => void (meta.url = urlOf(path)),
        importModuleDynamically: (specifier, importer) => evaluate(resolve(specifier, importer)),
      }),
  );
  return (await evaluate(compiled[0]!)).namespace as Record<string, unknown>;
}
