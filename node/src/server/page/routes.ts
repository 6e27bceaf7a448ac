import { once } from 'node:events';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import { ignoringQuery } from '../api/http/parameters.ts';
import type { PageFiles } from './read-files.ts';

/**
 * Serves the live page at `/`, and its files below `/page/`. They are read at the first request, so that they do not
 * slow down the node's start. If they cannot be read, the request fails with INTERNAL, and the next one tries again.
 */
export function pageRoutes(server: FastifyInstance): void {
  let files: Promise<PageFiles> | null = null;
  const serve = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    files ??= readOnThread().catch((error: unknown) => {
      files = null;
      const why = messageOf(error);
      throw new TuttiError('INTERNAL', `cannot read the live page (${why}); install tutti again`, { cause: error });
    });
    const file = (await files).get(request.url.split('?', 1)[0]!);
    if (file === undefined) {
      reply.callNotFound();
      return reply;
    }
    void reply.headers(file.headers);
    return request.headers['if-none-match'] === file.headers.etag ? reply.code(304).send() : reply.send(file.text);
  };
  server.get('/', { config: ignoringQuery }, serve);
  server.get('/page/*', { config: ignoringQuery }, serve);
}

/** In a clone, stripping the types takes long enough to delay the heartbeats that the main thread sends. */
async function readOnThread(): Promise<PageFiles> {
  const worker = new Worker(new URL(`read-files${extname(import.meta.url)}`, import.meta.url));
  const [files] = (await once(worker, 'message')) as [PageFiles];
  return files;
}
