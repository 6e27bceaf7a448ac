import { homedir } from 'node:os';
import { join } from 'node:path';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { type CloudCommand, type CommandOptions, textOf } from '../command.ts';
import { deployedStack } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { type AuthorityStep, authoritySteps } from '../keys/steps.ts';
import type { NodeSecret } from '../keys/upload.ts';
import type { StackOutputs } from '../../outputs.ts';

/**
 * With `tutti:keys` `external`, creates the nodes' keys on this machine, which keeps only the certificate authority.
 */
export const keys: CloudCommand = {
  usage: 'keys',
  description:
    'Create a key and a certificate for each node and upload them to Secret Manager (for tutti:keys external).',
  options: [
    ['--folder <folder>', 'folder of the certificate authority (default: ~/.config/tutti/keys/PROJECT/STACK)'],
    ['--authority <step>', `replace the authority, step by step: ${authoritySteps.join(', then ')}`],
    ['--new-token', 'also replace the API token'],
  ],
  examples: ['tutti cloud keys', 'tutti cloud keys --authority add'],
  notes:
    'Each node loads its new keys within five minutes, without a restart. Wait for that between two steps of --authority:\n' +
    'journalctl -u tutti-credentials and the log of the node show it.',
  async run(context, _args, options) {
    const step = stepOf(options);
    const outputs = await deployedStack(context);
    const { nodes, tokenSecret } = secretsIn(outputs);
    const folder = textOf(options, 'folder') ?? join(homedir(), '.config/tutti/keys', outputs.project, outputs.stack);
    // The library for certificates would slow the start of every other command.
    const { openAuthorities } = await import('../keys/authorities.ts');
    const { uploadKeys } = await import('../keys/upload.ts');
    const authorities = orInputFailure(() => openAuthorities(folder, `tutti ${outputs.stack}`, step));
    context.printer.progress(`the certificate authority is in ${folder}; keep it private, the nodes do not need it`);
    const versions = await uploadKeys({
      nodes,
      authorities,
      tokenSecret,
      secrets: context.secrets,
      isNewToken: options.newToken === true,
      progress: (line) => context.printer.progress(line),
    });
    const next = nextOf(step, outputs.stack);
    context.printer.result({ versions, folder, next }, () => [
      `uploaded ${versions.length} new secret versions`,
      `next: ${next}`,
    ]);
    return exitCodes.ok;
  },
};

function stepOf(options: CommandOptions): AuthorityStep | null {
  const given = textOf(options, 'authority');
  const step = authoritySteps.find((one) => one === given);
  if (given !== null && step === undefined) {
    throw CloudFailure.input(`--authority: must be ${authoritySteps.join(', ')}; got '${given}'`);
  }
  return step ?? null;
}

/** Returns the secrets to fill. Throws CloudFailure unless the stack has `tutti:keys` `external`. */
function secretsIn({ keys: kind, nodes, apiToken: tokenSecret }: StackOutputs): {
  readonly nodes: readonly NodeSecret[];
  readonly tokenSecret: string;
} {
  if (kind !== 'external' || tokenSecret === null) {
    const why = kind === 'state' ? 'creates the keys of this stack' : 'runs this stack without keys';
    throw CloudFailure.input(
      `\`pulumi up\` ${why} (tutti:keys ${kind}); to create them with this command: pulumi config set tutti:keys external, tutti cloud up`,
    );
  }
  const own = nodes.flatMap(({ id, internalIp, keysSecret }) =>
    keysSecret === null ? [] : [{ id, internalIp, secret: keysSecret }],
  );
  return { nodes: own, tokenSecret };
}

function orInputFailure<Made>(make: () => Made): Made {
  try {
    return make();
  } catch (thrown) {
    throw CloudFailure.input((thrown as Error).message);
  }
}

function nextOf(step: AuthorityStep | null, stack: string): string {
  if (step !== 'add' && step !== 'switch') return `tutti cloud status --stack ${stack}`;
  const next = step === 'add' ? 'switch' : 'drop';
  return `once every node has loaded its new keys: tutti cloud keys --authority ${next} --stack ${stack}`;
}
