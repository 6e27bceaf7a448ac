/**
 * Node's HTTP/1 module. An `import` from `node:http` would evaluate every export, one of which loads undici.
 * That would cost 12 MB and a third of the start-up time. Types can still be imported from `node:http`.
 */
export const nodeHttp = process.getBuiltinModule('node:http');
