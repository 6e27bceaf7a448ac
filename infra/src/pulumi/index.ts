/** The entry file of tutti-cloud/pulumi. CommonJS programs load it too, so nothing below may await at its top level. */

export type { Grants, LoadSources, LoadTestArgs } from '../args.ts';
export { LoadTest } from './load-test.ts';
export { servedImage } from './served-image.ts';
