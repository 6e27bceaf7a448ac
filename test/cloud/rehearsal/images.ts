import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { nodeImageName } from '../../../node/src/cli/temporary-cluster/node-image.ts';
import type { Image } from '../machine/images.ts';

/** The reference of the image that this repository's Dockerfile builds. */
export const ownImageName = `ghcr.io/me/tutti@sha256:${'0'.repeat(64)}`;

const authority = '/etc/ssl/rehearsal.pem';
/** Makes Node.js trust the authority of the rehearsal, which has issued the certificate for Google's host names. */
const trustingAuthority = {
  env: { NODE_EXTRA_CA_CERTS: authority },
  files: { [authority]: '/etc/ssl/certs/ca-certificates.crt' },
};

/** Returns the images that instances of the rehearsal can pull. */
export function knownImages(dockerfile: string): Readonly<Record<string, Image>> {
  return { [ownImageName]: ownImage(readFileSync(dockerfile, 'utf8')), [nodeImageName]: nodeImage };
}

/** The compile cache, within the checkout. The cache is portable, so the path of the checkout does not matter. */
const compiled = 'node_modules/.cache/tutti-rehearsal';
const compileSettings = { NODE_COMPILE_CACHE_PORTABLE: '1' };

/** Compiles the code of a node, like the build of the image, so that nodes start as fast as with the real image. */
export async function compileOnce(checkout: string): Promise<void> {
  const env = { ...process.env, ...compileSettings, NODE_COMPILE_CACHE: `${checkout}/${compiled}` };
  await promisify(execFile)(`${checkout}/node/bin/tutti`, ['precompile'], { env });
}

/** Docker's official image of Node.js. Its entry point is left out, since it only runs the command. */
const nodeImage: Image = {
  env: { ...trustingAuthority.env },
  entrypoint: [],
  command: ['node'],
  user: '0:0',
  workdir: '/',
  files: trustingAuthority.files,
};

/** The image of the last stage in the Dockerfile, with the checkout mounted in place of the copied files. */
function ownImage(dockerfile: string): Image {
  const stage = dockerfile.slice(dockerfile.lastIndexOf('\nFROM ')).replaceAll(/\\\n/g, ' ');
  const one = (instruction: string): string => {
    const found = new RegExp(`^${instruction} (.*)$`, 'm').exec(stage);
    if (found === null) throw new Error(`the Dockerfile has no ${instruction}`);
    return found[1]!.trim();
  };
  const env = Object.fromEntries(
    one('ENV')
      .split(/\s+/)
      .map((pair) => pair.split('=') as [string, string]),
  );
  return {
    env: { ...env, ...trustingAuthority.env, ...compileSettings, NODE_COMPILE_CACHE: `/app/${compiled}` },
    entrypoint: JSON.parse(one('ENTRYPOINT')) as readonly string[],
    command: JSON.parse(one('CMD')) as readonly string[],
    user: one('USER'),
    workdir: one('WORKDIR'),
    files: { '/app': '/.checkout', ...trustingAuthority.files },
  };
}
