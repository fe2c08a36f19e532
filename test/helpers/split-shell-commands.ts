/** Splits an example of the command table into words like a shell, as far as the examples need it. */

/**
 * Returns the argv of each command in a line. The target of a redirection counts as a command. Throws at an unclosed
 * quote.
 */
export const splitShellCommands = (line: string): readonly (readonly string[])[] => {
  const commands: string[][] = [[]];
  let token: string | undefined;
  let quote = '';
  const endToken = (): void => {
    if (token !== undefined) commands.at(-1)?.push(token);
    token = undefined;
  };
  for (const char of line) {
    if (quote !== '') {
      if (char === quote) quote = '';
      else token = `${token ?? ''}${char}`;
    } else if (char === '"' || char === "'") {
      quote = char;
      token ??= '';
    } else if (char === ' ') endToken();
    else if ('|&<>()'.includes(char)) {
      endToken();
      if (commands.at(-1)?.length !== 0) commands.push([]);
    } else token = `${token ?? ''}${char}`;
  }
  if (quote !== '') throw new Error(`an open ${quote} in: ${line}`);
  endToken();
  return commands;
};
