/** Returns a function that runs tasks one at a time, in the order of the calls. A failure does not stop the queue. */
export function taskQueue(): <Result>(task: () => Promise<Result>) => Promise<Result> {
  let free: Promise<unknown> = Promise.resolve();
  return (task) => {
    const result = free.then(task);
    free = result.catch(() => undefined);
    return result;
  };
}
