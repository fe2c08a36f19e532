/** Hands the terminal to a child process or the shell, and takes it back. Only one of them has it at a time. */
import { setImmediate as nextLoopTurn, setTimeout as sleep } from 'node:timers/promises';

type Suspension = { readonly resume: () => Promise<void> };
/** Takes the screen off the terminal: cooked mode, main screen, and nothing is drawn until `resume`. */
type Suspend = () => Promise<Suspension>;

type InputHandlers = {
  /** Stops reading keys, so that others get them. */
  readonly stopReading: () => Promise<void>;
  /** Takes the terminal back for the screen. Keys that were meant for another program are read and dropped. */
  readonly takeBack: () => Promise<void>;
};

export type TerminalControl = ReturnType<typeof createTerminalControl>;

/** With this pid, kill(2) signals the whole process group, including any wrapper that started the console. */
const PROCESS_GROUP_PID = 0;

/** How long to wait for a stop to take effect. It has none if there is no shell that could continue the process. */
const STOP_MS = 200;

/** Stops reading keys, so that the program that has the terminal now gets them. */
export const releaseStdin = async (stdin: NodeJS.ReadStream): Promise<void> => {
  // The stream keeps reading without a listener, and would take keys from that program. It notices the missing listener
  // one turn of the event loop later, and can be paused only then.
  await nextLoopTurn();
  stdin.pause();
  await nextLoopTurn();
};

/** Reads the keyboard in raw mode, and drops keys that were meant for another program. True if there were any. */
export const drainStdin = async (stdin: NodeJS.ReadStream): Promise<boolean> => {
  let hasDropped = false;
  const drop = (): void => {
    hasDropped = true;
  };
  stdin.setRawMode(true);
  stdin.on('data', drop).resume();
  // One turn of the event loop reads everything that the terminal holds.
  await nextLoopTurn();
  await nextLoopTurn();
  stdin.off('data', drop).pause();
  await nextLoopTurn();
  return hasDropped;
};

export const createTerminalControl = ({ stopReading, takeBack }: InputHandlers) => {
  let suspend: Suspend | undefined;
  let hasChild = false;
  let isStopping = false;
  /** Pending while the screen is off the terminal; never rejects. */
  let activeSuspension: Promise<unknown> | undefined;

  const suspendAndRun = async <Result>(
    suspendScreen: Suspend,
    work: () => Promise<Result>,
  ): Promise<Result> => {
    const { resume } = await suspendScreen();
    try {
      await stopReading();
      return await work();
    } finally {
      // A screen that was closed meanwhile does not come back.
      if (suspend !== undefined) {
        // If this fails the terminal is gone, and the end of stdin closes the screen.
        await takeBack().catch(() => {});
        await resume().catch(() => {});
      }
    }
  };

  /** Runs `work` with the screen suspended. Calls are serialised, because the screen cannot be suspended twice. */
  const whileSuspended = async <Result>(work: () => Promise<Result>): Promise<Result> => {
    while (activeSuspension !== undefined) await activeSuspension;
    if (suspend === undefined) throw new Error('the screen is not on the terminal');
    const result = suspendAndRun(suspend, work);
    const settled = result.catch(() => {});
    activeSuspension = settled;
    try {
      return await result;
    } finally {
      if (activeSuspension === settled) activeSuspension = undefined;
    }
  };

  /** Stops this process as if SIGTSTP were not caught. Resolves when it continues, or with false if it did not stop. */
  const suspendProcess = async (pid = process.pid): Promise<boolean> => {
    process.off('SIGTSTP', onStop);
    let isContinued = false;
    const continued = new Promise<void>((resolve) =>
      process.once('SIGCONT', () => {
        isContinued = true;
        resolve();
      }),
    );
    process.kill(pid, 'SIGTSTP');
    await Promise.race([continued, sleep(STOP_MS)]);
    // After a stop the timer is due as well, and is handled before the signal.
    await nextLoopTurn();
    process.on('SIGTSTP', onStop);
    return isContinued;
  };

  // In raw mode Ctrl-Z is a key (see `suspend`). This signal comes from outside, or from the terminal while a child has
  // it; the child then restores the terminal modes itself.
  const onStop = (): void => {
    if (hasChild) void suspendProcess();
    else if (!isStopping) {
      isStopping = true;
      // A stop that arrives while the screen is being restored is handled afterwards.
      whileSuspended(() => {
        isStopping = false;
        return suspendProcess();
      }).catch(() => {
        isStopping = false;
      });
    }
  };

  // After a stop that cannot be caught (kill -STOP) the shell has had the terminal and changed its modes: take it back.
  const onContinue = (): void => {
    if (activeSuspension === undefined) whileSuspended(async () => {}).catch(() => {});
  };

  return {
    /** Installs the signal handlers once the screen is mounted; returns the function that removes them. */
    begin: (suspendTerminal: Suspend) => {
      suspend = suspendTerminal;
      process.on('SIGTSTP', onStop);
      process.on('SIGCONT', onContinue);
      return () => {
        suspend = undefined;
        process.off('SIGTSTP', onStop);
        process.off('SIGCONT', onContinue);
      };
    },
    /**
     * Gives the terminal to `work`, in cooked mode and on the main screen, and redraws everything afterwards. Keys that
     * are still unread by then are dropped. Returns the result of `work`.
     */
    runInForeground: <Result>(work: () => Promise<Result>): Promise<Result> =>
      whileSuspended(async () => {
        hasChild = true;
        try {
          return await work();
        } finally {
          hasChild = false;
        }
      }),
    /**
     * Stops the whole process group, as Ctrl-Z would. Resolves with false if no shell has job control over it. Calls
     * `onContinued` when the group continues, before the screen is restored; keys typed from then on are accepted.
     */
    suspend: (onContinued: () => void): Promise<boolean> =>
      whileSuspended(async () => {
        const wasStopped = await suspendProcess(PROCESS_GROUP_PID);
        onContinued();
        return wasStopped;
      }),
    /** Calls `finish` as soon as the screen has the terminal. */
    end: (finish: () => void): void => {
      if (activeSuspension === undefined) finish();
      else void activeSuspension.then(finish);
    },
  };
};

/** False if TERM is "dumb" or not set: such a terminal prints escape codes as text. */
export const canPlaceCursor = (term = ''): boolean => term !== '' && term !== 'dumb';
