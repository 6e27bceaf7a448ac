/** The YAML of a plan and the annotated schema, without the rules. */

export { annotatedSchema, type JsonSchema } from './schema/json-schema.ts';
export { type PlanDocument, readDocument } from './yaml/document.ts';
