/** The steps that replace an authority. All nodes must load their new keys between two steps. */
export const authoritySteps = ['add', 'switch', 'drop'] as const;
export type AuthorityStep = (typeof authoritySteps)[number];
