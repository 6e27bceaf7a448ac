import { Command, Help, type Option } from 'commander';
import { cloudProgram } from '../../../infra/src/cloud/main.ts';
import { addOtherCommands } from '../../../node/src/cli/other-commands.ts';
import { addRunCommands } from '../../../node/src/cli/run/run.ts';
import { SettingOption } from '../../../node/src/cli/node/setting-flags.ts';
import { table } from './table.ts';

const help = new Help();

/** Returns every command that users can run by its whole name, such as `tutti cloud run`, in the order of the help. */
export function allCommands(): ReadonlyMap<string, Command> {
  const program = new Command('tutti');
  addRunCommands(program);
  addOtherCommands(program);
  const never = new AbortController().signal;
  const below = (parent: Command, name: string): readonly (readonly [string, Command])[] =>
    help
      .visibleCommands(parent)
      .filter((command) => command.name() !== 'help')
      .flatMap((listed) => {
        // tutti itself only passes the arguments of `cloud` on.
        const command = listed.name() === 'cloud' ? cloudProgram({ first: never, second: never }) : listed;
        const whole = `${name} ${listed.name()}`;
        return command.commands.length > 0 ? below(command, whole) : [[whole, command] as const];
      });
  return new Map(below(program, 'tutti'));
}

/** Returns the page of commands, made from their definitions. */
export function commandsPage(): string {
  const sections = [...allCommands()].map(([name, command]) => section(name, command));
  return `# Commands

\`npm run docs\` generates this page from the command line. \`--help\` after a command also shows examples.
[Errors](errors.md#exit-codes-of-tutti) lists the exit codes.

${sections.join('\n\n')}
`;
}

function section(name: string, command: Command): string {
  const options = command.options.filter(({ hidden }) => !hidden);
  const settings = options.filter((option) => option instanceof SettingOption).map(({ long }) => `\`${long!}\``);
  const own = options.filter((option) => !(option instanceof SettingOption));
  return [
    `## ${name}`,
    `\`${name} ${command.usage()}\``,
    asText(command.description()),
    ...(own.length === 0 ? [] : [table(['option', 'meaning'], own.map(rowOf))]),
    ...(settings.length === 0 ? [] : [`It takes the flags of these [settings](settings.md): ${settings.join(', ')}.`]),
  ].join('\n\n');
}

const rowOf = (option: Option): readonly string[] => [
  `\`${option.flags}\``,
  asText(`${option.mandatory ? 'required; ' : ''}${help.optionDescription(option)}`),
];

/** Markdown would take a placeholder such as <name> for HTML. */
const asText = (text: string): string => text.replaceAll('<', '\\<');
