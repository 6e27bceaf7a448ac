/** What dockerode rejects with: an error response from the engine, or a connection error. */
interface EngineFailure extends Error {
  readonly statusCode?: number;
  readonly json?: { readonly message?: string };
  readonly code?: string;
  readonly address?: string;
}

const remedies: Readonly<Record<string, string>> = {
  EACCES: 'run as a user who may use Docker',
  ENOENT: 'start Docker, mount its socket into this container, or set DOCKER_HOST',
  ECONNREFUSED: 'start Docker, or set DOCKER_HOST',
};

/** Throws an error with the engine's own message, or with the reason why the engine cannot be reached. */
export function engineError(thrown: unknown): never {
  const { address, code, json, message, statusCode } = thrown as EngineFailure;
  if (statusCode !== undefined) throw new Error(json?.message ?? message, { cause: thrown });
  const remedy = remedies[code ?? ''];
  const why = `${code ?? message}${remedy === undefined ? '' : `: ${remedy}`}`;
  throw new Error(`the Docker engine${address === undefined ? '' : ` at ${address}`} does not respond (${why})`, {
    cause: thrown,
  });
}

/** Resolves with null if the engine responds with 404 or with `isDone`, a status that means there is nothing to do. */
export async function unlessGone<Answer>(answer: Promise<Answer>, isDone = 404): Promise<Answer | null> {
  try {
    return await answer;
  } catch (thrown) {
    const { statusCode } = thrown as EngineFailure;
    return statusCode === 404 || statusCode === isDone ? null : engineError(thrown);
  }
}
