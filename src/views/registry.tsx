/** Lists the views: how each is named and drawn. */
import type { ComponentType } from 'react';
import { usePageLength } from '../hooks/use-page-length.ts';
import { useAppState } from '../hooks/use-store.ts';
import { useTheme } from '../hooks/use-theme.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import type { ViewId } from '../store/state.ts';
import { DetailView } from './detail/subject-page.tsx';
import { eventsLines } from './events/events-lines.ts';
import { firstBootLines } from './first-boot/first-boot-lines.ts';
import { helpLines } from './help/help-lines.ts';
import { impactPage } from './impact/impact-lines.ts';
import { jobsLines } from './jobs/jobs-lines.ts';
import { firstPageRows, logLines } from './logs/log-lines.ts';
import { nodesLines } from './nodes/nodes-lines.ts';
import { listOfLines, pageOfLines } from './parts/lines.tsx';
import { stepsLines } from './steps/steps-lines.ts';
import { treeLines } from './tree/tree-lines.ts';
import { whatIfLines } from './what-if/what-if-lines.ts';

const LogLines = listOfLines(logLines);
const Logs = () => {
  usePageLength(firstPageRows(useAppState(), useViewport(), useTheme()));
  return <LogLines />;
};

type Entry = {
  /** As a screen reader says it. */
  readonly name: string;
  readonly View: ComponentType;
};

export const VIEWS: Readonly<Record<ViewId, Entry>> = {
  tree: { name: 'Tree', View: listOfLines(treeLines) },
  nodes: { name: 'Nodes', View: listOfLines(nodesLines) },
  events: { name: 'Events, newest first', View: listOfLines(eventsLines) },
  jobs: { name: 'Jobs', View: listOfLines(jobsLines) },
  'first-boot': { name: 'First boot', View: listOfLines(firstBootLines) },
  impact: { name: 'Impact', View: pageOfLines(impactPage) },
  detail: { name: 'Page', View: DetailView },
  'what-if': { name: 'What if', View: pageOfLines(whatIfLines) },
  steps: { name: 'Next steps', View: listOfLines(stepsLines) },
  logs: { name: 'Logs', View: Logs },
  help: { name: 'Help', View: pageOfLines(helpLines) },
};
