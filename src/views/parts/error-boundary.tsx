/** Keeps an error in one part of the screen from ending the console. */
import { Component, createContext, type PropsWithChildren, type ReactNode, use } from 'react';
import { useSelector } from '../../hooks/use-store.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { type AppState, topFrame } from '../../state/state.ts';

export const REPORT_BUG = 'This is a bug in plasmatop: please report it, with a --debug-log.';

export type OnDrawError = (part: string, error: unknown) => void;

/** Called once for each error of a part, however often it repeats. */
export const DrawErrorContext = createContext<OnDrawError | undefined>(undefined);

const MESSAGE_MAX = 200;

type Props = PropsWithChildren<{
  /** Names the part in the debug log. */
  readonly part: string;
  /** Stands in the part's place. `message` is one sanitised line: an error may quote what a node has sent. */
  readonly fallback: (message: string) => ReactNode;
}>;

type State = { readonly attempt?: string; readonly message?: string };

/** React supports error boundaries only as class components. */
class Catcher extends Component<Props & { readonly attempt: string; readonly onError?: OnDrawError }, State> {
  override state: State = {};
  #reported: string | undefined;

  static getDerivedStateFromError = (error: unknown): State => ({
    message: sanitiseLine(String(error), MESSAGE_MAX),
  });

  static getDerivedStateFromProps = ({ attempt }: State, state: State): State =>
    attempt === state.attempt ? state : { attempt, message: undefined };

  override componentDidCatch(error: unknown): void {
    if (String(error) !== this.#reported) this.props.onError?.(this.props.part, error);
    this.#reported = String(error);
  }

  override render(): ReactNode {
    const { message } = this.state;
    return message === undefined ? this.props.children : this.props.fallback(message);
  }
}

/** Returns the key for a retry. It must not change with every state, because rendering may dispatch and would loop. */
const attemptOf = ({ ui, nowMs }: AppState): string => {
  const { view, subject, anchor } = topFrame(ui);
  return [view, subject, anchor?.id, Math.floor(nowMs / 1000)].join(' ');
};

/** Shows `fallback` while its children throw. It tries them again each second, and when the view or the cursor changes. */
export const ErrorBoundary = (props: Props) => (
  <Catcher {...props} attempt={useSelector(attemptOf)} onError={use(DrawErrorContext)} />
);
