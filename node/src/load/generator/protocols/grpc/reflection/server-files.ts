import { shortList } from '../../../../../lib/collections.ts';
import { messageOf } from '../../../../../lib/errors.ts';
import { orNull } from '../../../../../lib/or-null.ts';
import { clip } from '../../../../../lib/text/clip.ts';
import { decodeFile, type FileDescriptor, methodsIn, packFiles } from '../../../../syntax/protobuf/descriptors.ts';
import { addProto, type ReflectionClient } from './reflection-client.ts';

const maxFiles = 1_000;
const maxMiB = 10;

/** Collects the compiled .proto files of one server, and asks for nothing twice. */
export class ServerFiles {
  readonly #files = new Map<string, FileDescriptor>();
  readonly #symbols = new Set<string>();
  readonly #askedImports = new Set<string>();
  #bytes = 0;

  /**
   * Fetches the file that defines a service or a type, and its imports, as far as the server has them. Rejects if
   * the server refuses, or sends too much.
   */
  async fetch(symbol: string, client: ReflectionClient): Promise<void> {
    if (this.#symbols.has(symbol)) return;
    this.#symbols.add(symbol);
    this.#add(await client.files({ symbol }));
    // Most servers send the imports unasked. The loop also visits the files that it adds.
    for (const { dependency } of this.#files.values()) {
      for (const fileName of dependency) {
        if (this.#files.has(fileName) || this.#askedImports.has(fileName)) continue;
        this.#askedImports.add(fileName);
        this.#add(await client.files({ fileName }));
      }
    }
  }

  methods(): readonly string[] {
    return [...this.#files.values()].flatMap(methodsIn);
  }

  /** Returns the packed definitions. Throws if they are invalid, or lack a type that a message needs. */
  pack(): string {
    try {
      return packFiles([...this.#files.values()]);
    } catch (error) {
      const missing = [...this.#askedImports].filter((name) => !this.#files.has(name));
      const imports = missing.length === 0 ? '' : `; it lacks the imports ${shortList(missing, 5).join(', ')}`;
      const why = clip(messageOf(error) + imports, 500);
      throw new Error(`the server's definitions cannot be used (${why}); ${addProto}`, { cause: error });
    }
  }

  #add(encoded: readonly Uint8Array[]): void {
    for (const bytes of encoded) {
      const file = orNull(() => decodeFile(bytes));
      if (file === null) throw new Error(`the server sent a definition that cannot be read; ${addProto}`);
      if (!this.#files.has(file.name)) this.#bytes += bytes.length;
      this.#files.set(file.name, file);
    }
    if (Math.max(this.#files.size, this.#askedImports.size) > maxFiles || this.#bytes > maxMiB * 1024 ** 2)
      throw new Error(`the server's definitions have more than ${maxFiles} files or ${maxMiB} MiB; ${addProto}`);
  }
}
