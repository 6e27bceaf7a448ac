/** The YAML of a plan as text: reading it with its positions, editing it, and masking its secrets. */

export { fieldOf, type Path } from './plan/problems.ts';
export { at, entriesAt, listAt, textsIn } from './plan/raw-values.ts';
export { readDocument } from './plan/yaml/document.ts';
export { type Edit, editable, editAt, edited } from './plan/yaml/edit.ts';
export { LineIndex } from './plan/yaml/line-index.ts';
export { maskPlan } from './secrets/mask-plan.ts';
