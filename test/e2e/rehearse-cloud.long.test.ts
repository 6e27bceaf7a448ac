import { it } from 'vitest';
import { expectRehearsed, timeout } from './support/cloud-rehearsal.ts';

it(
  'infra/ works with the real engine, on machines made of namespaces, from `pulumi up` to `pulumi destroy`',
  { timeout },
  (context) => expectRehearsed(context, { scenario: 'pulumi-gce' }),
);
