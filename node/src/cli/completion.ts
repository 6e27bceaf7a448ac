import { Argument, type Command, type Option } from 'commander';
import { SettingOption } from './node/setting-flags.ts';

/**
 * The scripts know no command or option. At each Tab they ask `tutti complete`, so a script that was saved long ago
 * completes whatever version is installed.
 */
const scripts = {
  bash: `_tutti() {
  local answer line current=\${COMP_WORDS[COMP_CWORD]} words=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
  if [[ $current == = ]]; then current= words+=(=); fi
  answer=$("\${1/#\\~/$HOME}" complete --current="$current" -- "\${words[@]}" 2>/dev/null)
  COMPREPLY=()
  if [[ $answer == files ]]; then
    compopt -o default 2>/dev/null
  elif [[ -n $answer ]]; then
    while IFS= read -r line; do COMPREPLY+=("\${line%%$'\\t'*}"); done <<<"$answer"
  fi
}
complete -F _tutti tutti
`,
  zsh: `#compdef tutti
_tutti() {
  local -a answer
  answer=(\${(f)"$(\${words[1]/#\\~/$HOME} complete --current="$PREFIX" -- "\${(@)words[2,CURRENT-1]}" 2>/dev/null)"})
  if [[ $answer == files ]]; then
    compset -P '--*='
    _files
  else
    answer=("\${(@)answer/$'\\t'/:}")
    _describe tutti answer
  fi
}
if [[ $funcstack[1] == _tutti ]]; then _tutti "$@"; else compdef _tutti tutti; fi
`,
  fish: `function __tutti_ask
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program (string replace -r '^~' -- $HOME $words[1])
    set -g __tutti_answer ($program complete --current="$current" -- $words[2..] 2>/dev/null)
    test "$__tutti_answer" = files
end
complete -c tutti -f
complete -c tutti -n __tutti_ask -F
complete -c tutti -n 'not __tutti_ask' -a '$__tutti_answer'
`,
} as const;

/** Adds `completion`, which prints the script for a shell, and the hidden `complete`, which the scripts call. */
export function addCompletionCommands(program: Command): void {
  program
    .command('completion')
    .description('Print the script that completes commands and options in a shell.')
    .addArgument(new Argument('<shell>', 'the shell').choices(Object.keys(scripts)))
    .addHelpText(
      'after',
      `
Examples:
  source <(tutti completion bash)    in ~/.bashrc
  source <(tutti completion zsh)     in ~/.zshrc, after compinit
  tutti completion fish | source     in ~/.config/fish/config.fish
`,
    )
    .action((shell: keyof typeof scripts) => void process.stdout.write(scripts[shell]));
  program
    .command('complete [words...]', { hidden: true })
    .requiredOption('--current <word>')
    .action((words: readonly string[], { current }: { readonly current: string }) => {
      const found = complete(program, words, current);
      const lines = found === 'files' ? [found] : found.map(({ word, meaning }) => `${word}\t${meaning}`);
      for (const line of lines) console.log(line);
    });
}

interface Candidate {
  readonly word: string;
  readonly meaning: string;
}

/** Returns what can follow the words and starts with `current`, or 'files' if the shell should offer file names. */
function complete(program: Command, words: readonly string[], current: string): readonly Candidate[] | 'files' {
  const found = candidatesAfter(program, words, current);
  return found === 'files' ? found : found.filter(({ word }) => word.startsWith(current));
}

function candidatesAfter(program: Command, words: readonly string[], current: string): readonly Candidate[] | 'files' {
  const help = program.createHelp();
  let command = program;
  for (const word of words) command = command.commands.find((each) => each.name() === word) ?? command;
  const options = help.visibleOptions(command);

  const joined = /^(--[^=]+)=/.exec(current);
  // Bash splits --out=file into three words.
  const assigned = joined?.[1] ?? (words.at(-1) === '=' ? words.at(-2)?.split('=')[0] : undefined);
  const option = options.find(({ long }) => long === (assigned ?? words.at(-1)));
  if (option !== undefined && (option.required || assigned !== undefined)) {
    return takesFile(option) ? 'files' : plain(valuesOf(option).map((value) => `${joined?.[0] ?? ''}${value}`));
  }

  const flags = options.flatMap(({ long, description }) => (long === undefined ? [] : [described(long, description)]));
  if (current.startsWith('-')) return flags;
  const commands = help.visibleCommands(command);
  if (commands.length > 0) return commands.map((each) => described(each.name(), each.description()));
  const [argument] = command.registeredArguments;
  if (argument === undefined) return flags;
  return argument.name() === 'plan' ? 'files' : plain(argument.argChoices ?? []);
}

/** The flags of settings all take a `<value>`, so only a flag's name shows that it takes a file. */
const takesFile = ({ flags }: Option): boolean => /\b(file|dir|directory|path)\b/.test(flags);

/** Returns the choices of an option, also those in a placeholder such as `[true|false]`. */
function valuesOf(option: Option): readonly string[] {
  if (option instanceof SettingOption) return option.values();
  const { argChoices, flags } = option;
  return argChoices ?? /[<[](\w+(?:\|\w+)+)[>\]]/.exec(flags)?.[1]!.split('|') ?? [];
}

const plain = (words: readonly string[]): readonly Candidate[] => words.map((word) => ({ word, meaning: '' }));

/** A menu has room for the first sentence, without the variable and the default. */
function described(word: string, description: string): Candidate {
  return { word, meaning: description.replace(/(\.\s|\.$|\s\[[A-Z]).*/s, '').replaceAll(/\s+/g, ' ') };
}
