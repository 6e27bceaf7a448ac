import { Command, Help, type Option } from 'commander';
import { cloudProgram } from '../../../infra/src/cloud/main.ts';
import { addOtherCommands } from '../../../node/src/cli/other-commands.ts';
import { addRunCommands } from '../../../node/src/cli/run/run.ts';
import { SettingOption } from '../../../node/src/cli/node/setting-flags.ts';
import { table } from './table.ts';

interface Section {
  readonly name: string;
  readonly text: string;
  readonly options: readonly Option[];
}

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
  const families = Map.groupBy(allCommands(), ([name]) => name.split(' ', 2).join(' '));
  const sections = [...families].flatMap(([family, commands]) => sectionsOf(family, commands));
  const shared = sharedOptions(sections.flatMap(({ options }) => options).filter((option) => !isSetting(option)));
  const sharedKeys = new Set(shared.map(keyOf));
  return `# Commands

\`npm run docs\` generates this page. \`--help\` after a command also shows examples.
[Errors](errors.md#exit-codes-of-tutti) lists the exit codes.

${sections.map((section) => render(section, sharedKeys)).join('\n\n')}

## Shared options

${tableOf(shared)}
`;
}

/** Returns the options that several commands have, sorted. Of a flag with several meanings, only the most common counts. */
function sharedOptions(options: readonly Option[]): readonly Option[] {
  return [...Map.groupBy(options, ({ long }) => long).values()]
    .map((sameFlag) => [...Map.groupBy(sameFlag, keyOf).values()].toSorted((a, b) => b.length - a.length)[0]!)
    .filter((uses) => uses.length > 1)
    .map((uses) => uses[0]!)
    .toSorted((a, b) => a.long!.localeCompare(b.long!, 'en'));
}

/** Returns a section for each command, after one for the options that a whole family such as `tutti cloud` has. */
function sectionsOf(family: string, commands: readonly (readonly [string, Command])[]): readonly Section[] {
  const sections = commands.map(([name, command]) => {
    const usage = command.registeredArguments.length === 0 ? '' : `\`${name} ${command.usage()}\`\n\n`;
    return {
      name,
      text: usage + asText(command.description()),
      options: command.options.filter(({ hidden }) => !hidden),
    };
  });
  if (sections.length === 1) return sections;
  const isCommon = (option: Option): boolean =>
    sections.every(({ options }) => options.map(keyOf).includes(keyOf(option)));
  return [
    {
      name: family,
      text: `Every \`${family}\` command takes these options.`,
      options: sections[0]!.options.filter(isCommon),
    },
    ...sections.map(({ name, text, options }) => ({
      name,
      text,
      options: options.filter((option) => !isCommon(option)),
    })),
  ];
}

function render({ name, text, options }: Section, sharedKeys: ReadonlySet<string>): string {
  const { own, shared, settings } = Object.groupBy(options, (option) => {
    if (isSetting(option)) return 'settings';
    return sharedKeys.has(keyOf(option)) ? 'shared' : 'own';
  });
  return [
    `## ${name}`,
    text,
    ...(own === undefined ? [] : [tableOf(own)]),
    ...(shared === undefined ? [] : [`[Shared options](#shared-options): ${flagsOf(shared)}.`]),
    ...(settings === undefined ? [] : [`[Settings](settings.md): ${flagsOf(settings)}.`]),
  ].join('\n\n');
}

const isSetting = (option: Option): boolean => option instanceof SettingOption;

const flagsOf = (options: readonly Option[]): string => options.map(({ long }) => `\`${long!}\``).join(', ');

const tableOf = (options: readonly Option[]): string => table(['option', 'meaning'], options.map(rowOf));

const keyOf = (option: Option): string => rowOf(option).join(' ');

const rowOf = (option: Option): readonly string[] => [
  `\`${option.flags}\``,
  asText(`${option.mandatory ? 'required; ' : ''}${help.optionDescription(option)}`),
];

/** Markdown would take a placeholder such as <name> for HTML. */
const asText = (text: string): string => text.replaceAll('<', '\\<');
