/** How a text is shown in a plan that is shared (secrets/mask-plan.ts). `prose` is kept, except for apparent secrets. */
export type Mask =
  | 'prose'
  | 'url'
  | 'headerList'
  | 'header'
  | 'body'
  | 'value'
  | 'data'
  | 'expected'
  | 'secret'
  | 'expression'
  | 'proxy';
