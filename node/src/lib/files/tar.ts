import { Header } from 'tar/header';
import { Pax } from 'tar/pax';

/** A file in an archive. */
export interface ArchivedFile {
  /** Relative, with slashes. */
  readonly path: string;
  readonly isExecutable: boolean;
  readonly content: Buffer;
}

const blockBytes = 512;

/**
 * Builds a tar archive that depends only on the paths, contents and executable flags: files are sorted by path, without
 * times and owners.
 */
export function tarOf(files: readonly ArchivedFile[]): Buffer {
  const sorted = files.toSorted((a, b) => Buffer.compare(Buffer.from(a.path), Buffer.from(b.path)));
  const parts = sorted.flatMap(({ path, isExecutable, content }) => {
    const block = Buffer.alloc(blockBytes);
    const mode = isExecutable ? 0o755 : 0o644;
    const header = new Header({ type: 'File', path, mode, size: content.length, uid: 0, gid: 0, mtime: new Date(0) });
    const needsPax = header.encode(block);
    const padding = Buffer.alloc((blockBytes - (content.length % blockBytes)) % blockBytes);
    return [...(needsPax ? [new Pax({ path }).encode()] : []), block, content, padding];
  });
  return Buffer.concat([...parts, Buffer.alloc(2 * blockBytes)]);
}
