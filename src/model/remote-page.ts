/**
 * A page that is read from the nodes when the operator opens it. Its lines may hold secrets, and are never recorded.
 */

import type { CustomCommand } from './actions/custom-command.ts';

export type RemotePageKind = 'differences' | 'unit' | 'unit-file' | 'output' | 'inspection';

/** One sanitised line of a page. */
export type RemotePageLine = {
  readonly text: string;
  readonly as?: 'heading' | 'note' | 'added' | 'removed';
  /** The line is part of an uncut output that is the same on all nodes. Such lines are copied without the headings. */
  readonly isData?: true;
};

export type RemotePageRequest = {
  readonly kind: RemotePageKind;
  /** For `output` and `inspection`, the command and its nodes: "uptime on 3 nodes". For `unit`, the unit's name. */
  readonly service: string;
  /** On the page of a timer: the service that it starts. */
  readonly job?: string | undefined;
  /** Undefined for the service as a whole. */
  readonly node: string | undefined;
  /** Only for the `output` of a typed command: the object in its plan, by which its action finds this page. */
  readonly adHocCommand?: CustomCommand;
  /** For an `inspection`, and the `output` of a command that changes nothing. A typed command is an action instead. */
  readonly run?: {
    readonly customCommand: CustomCommand;
    readonly nodes: readonly string[];
    readonly needsRoot?: boolean;
  };
};

/** `lines` is undefined until the nodes have answered. */
export type RemotePage = { readonly request: RemotePageRequest; readonly lines?: readonly RemotePageLine[] };
