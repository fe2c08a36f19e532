/** Lists the views: how each is named and drawn. */

import type { ComponentType } from 'react';
import type { ViewId } from '../state/state.ts';
import { ActionPage } from './actions/action-details.tsx';
import { BlindSpotsView } from './blind-spots/blind-spots-view.tsx';
import { DetailView } from './detail/subject-page.tsx';
import { EventsView } from './events/events-view.tsx';
import { FirstBootView } from './first-boot/first-boot-view.tsx';
import { HelpView } from './help/help-view.tsx';
import { ImpactView } from './impact/impact-view.tsx';
import { LogsView } from './logs/logs-view.tsx';
import { NodesView } from './nodes/nodes-view.tsx';
import { RemotePageView } from './remote-page-view.tsx';
import { StepsView } from './steps/steps-view.tsx';
import { HomeView } from './tree/home-view.tsx';
import { UnitsView } from './units/units-view.tsx';

type Entry = {
  /** The name that screen readers and error messages use. */
  readonly name: string;
  readonly View: ComponentType;
};

export const VIEWS: Readonly<Record<ViewId, Entry>> = {
  tree: { name: 'Tree', View: HomeView },
  nodes: { name: 'Nodes', View: NodesView },
  events: { name: 'Events, newest first', View: EventsView },
  action: { name: 'Action', View: ActionPage },
  'first-boot': { name: 'First boot', View: FirstBootView },
  impact: { name: 'Impact', View: ImpactView },
  units: { name: 'Units', View: UnitsView },
  detail: { name: 'Page', View: DetailView },
  'remote-page': { name: 'Files', View: RemotePageView },
  'blind-spots': { name: 'Blind spots', View: BlindSpotsView },
  steps: { name: 'Next steps', View: StepsView },
  logs: { name: 'Logs', View: LogsView },
  help: { name: 'Help', View: HelpView },
};
