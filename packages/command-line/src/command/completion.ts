/**
 * `completion SHELL`: prints a script that completes commands, flags and their values. The script
 * passes the line to the program itself (see `choices.ts`), so it never gets old.
 */

import { type Command, command } from "./command.ts";

const SHELLS = ["bash", "zsh", "fish", "powershell"] as const;
type Shell = (typeof SHELLS)[number];

export function completionCommand(program: string): Command {
  return command({
    name: "completion",
    use: `completion [${SHELLS.join("|")}]`,
    text: "Generate completion script",
    more: `To load it in every new shell:

  ${program} completion bash > /etc/bash_completion.d/${program}
  ${program} completion zsh > "\${fpath[1]}/_${program}"
  ${program} completion fish > ~/.config/fish/completions/${program}.fish
  ${program} completion powershell >> $PROFILE

To load it in the current shell:

  source <(${program} completion bash)`,
    choices: SHELLS,
    validateArgs: (args) => validateArgs(program, args),
    run: ({ args }) => {
      process.stdout.write(SCRIPTS[args[0] as Shell](program)); // checked by `validateArgs`
    },
  });
}

function validateArgs(program: string, args: readonly string[]): string | undefined {
  if (args.length !== 1) return `accepts 1 arg(s), received ${args.length}`;
  const isShell = SHELLS.some((shell) => shell === args[0]);
  return isShell ? undefined : `invalid argument ${JSON.stringify(args[0])} for "${program} completion"`;
}

/**
 * The script for each shell. All of them expect that the last line of the response indicates
 * whether files can follow, and that a choice for "--flag=va" is only the value.
 */
export const SCRIPTS: Readonly<Record<Shell, (program: string) => string>> = {
  // Bash splits COMP_WORDS at "=" and ":", too.
  bash: (program) => `# completion of ${program}
_${program}() {
  local words line="\${COMP_LINE:0:COMP_POINT}" response
  read -ra words <<< "$line"
  [[ $line == *[[:space:]] ]] && words+=("")
  response=$("\${words[0]/#\\~/$HOME}" __completeNoDesc "\${words[@]:1}" 2>/dev/null)
  [[ $response == *:4 ]] && compopt +o default 2>/dev/null
  COMPREPLY=(\${response%:*})
}
complete -o default -F _${program} ${program}
`,
  zsh: (program) => `#compdef ${program}
_${program}() {
  local -a response choices
  local line
  response=("\${(@f)$(\${(Q)words[1]/#\\~/$HOME} __complete "\${(@Q)words[2,CURRENT]}" 2>/dev/null)}")
  [[ $words[CURRENT] == -*=* ]] && compset -P '*='
  for line in "\${(@)response[1,-2]}"; do
    choices+=("\${\${line//:/\\\\:}/$'\\t'/:}")
  done
  (( $#choices )) && _describe ${program} choices
  [[ $response[-1] == :4 ]] || _files
}
if [[ $funcstack[1] == _${program} ]]; then _${program}; else compdef _${program} ${program}; fi
`,
  fish: (program) => `# completion of ${program}
function __${program}_choices
  set -l words (commandline -opc)
  set -l word (commandline -ct)
  set -l response ($words[1] __complete $words[2..-1] "$word" 2>/dev/null)
  set -l flag (string match -r '^-.*=' -- "$word")
  set -g __${program}_choices "$flag"$response[1..-2]
  test "$response[-1]" = :4
end
complete -c ${program} -n __${program}_choices -f -a '$__${program}_choices'
`,
  powershell: (program) => `# completion of ${program}
Register-ArgumentCompleter -Native -CommandName ${program} -ScriptBlock {
  param($word, $line, $position)
  $words = @($line.CommandElements | Where-Object { $_.Extent.EndOffset -le $position } | ForEach-Object { "$_" })
  if ($word -eq "") { $words += "" }
  $flag = if ($word -match "^-.*=") { $Matches[0] }
  & $words[0] __complete @($words | Select-Object -Skip 1) 2>$null | Select-Object -SkipLast 1 | ForEach-Object {
    $name, $text = $_ -split "\\t"
    [System.Management.Automation.CompletionResult]::new("$flag$name", $name, "ParameterValue", "$name $text")
  }
}
`,
};
