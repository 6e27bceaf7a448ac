/** Masks the secrets in the YAML of a plan. This loads only the YAML parser, so the thread of the reports starts quickly. */

export { maskPlan } from './secrets/mask-plan.ts';
