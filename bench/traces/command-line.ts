/** Reads the arguments of the commands in this folder. */

export const refuse = (reason: string, code: number): never => {
  console.error(reason);
  process.exit(code);
};

/** Returns the flags and the names of traces that were given. Exits with the usage if an argument is unknown. */
export const readArguments = <Flag extends string>(
  usage: string,
  knownFlags: readonly Flag[],
  knownNames: readonly string[],
) => {
  const args = process.argv.slice(2);
  const unknown = args.find(
    (arg) => !knownNames.includes(arg) && !knownFlags.some((flag) => arg === `--${flag}`),
  );
  if (unknown !== undefined)
    refuse(
      `There is no option or trace "${unknown}". "npm run trace -- --list" prints the names.\n${usage}`,
      64,
    );
  return {
    flags: new Set(knownFlags.filter((flag) => args.includes(`--${flag}`))),
    names: knownNames.filter((name) => args.includes(name)),
  };
};
