/** Opens the console for a picture: in full colour, on the demo's world, in virtual time. */
import { type ClusterOptions, type ProgramOptions, simulate } from '../sim/harness/simulated.ts';

export const openScene = async (options: ClusterOptions & ProgramOptions & { readonly args?: string[] }) => {
  // A recording is compressed in another thread, and depends on the free space of the disk.
  const simulation = simulate({
    ...options,
    hasRoutine: true,
    config: { recordHours: 0, ...options.config },
  });
  const env = { TERM: 'xterm-256color', COLORTERM: 'truecolor' };
  const screen = await simulation.open(options.args, { ...options, env });
  /** Lets time pass on a tiny terminal: most of the work is drawing. */
  const skip = async (ms: number): Promise<void> => {
    const { cols, rows } = screen.terminal;
    await screen.resize(10, 2);
    await simulation.clock.advance(ms);
    await screen.resize(cols, rows);
  };
  return { screen, skip };
};
