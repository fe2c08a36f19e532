/**
 * Runs ssh clients detached from the operator's terminal. Otherwise a Ctrl-C or Ctrl-\ meant for a program in the
 * foreground would end every connection. Detached processes survive the end of the terminal, so they are killed when
 * this process exits.
 */
type Killable = { readonly kill: () => boolean };

const children = new Set<Killable>();
let isListening = false;

/** Options for execa that start a separate session. An ssh that asks questions on the terminal must not use them. */
export const DETACHED = { detached: true } as const;

/** Kills the child when this process exits. This does not work when this process itself is killed with SIGKILL. */
export const endWithUs = (child: Killable, ended: Promise<unknown>): void => {
  if (!isListening) {
    isListening = true;
    process.on('exit', () => {
      for (const one of children) one.kill();
    });
  }
  children.add(child);
  const forget = (): void => {
    children.delete(child);
  };
  ended.then(forget, forget);
};
