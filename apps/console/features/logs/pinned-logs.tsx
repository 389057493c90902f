'use client';

import type { LogsSelect } from '@skep/contract';

import { useProjectSelection } from '../../api/project.ts';
import type { PinnedView } from '../../components/dock/dock-requests.ts';
import { LogViewer } from '../../components/logs/log-viewer.tsx';
import { parseQuery } from './sources.ts';
import { useAvailableSources, useSelection } from './use-selection.ts';

interface PinnedLogsProps {
  readonly select: LogsSelect;
  readonly name: string;
  readonly view?: PinnedView | undefined;
}

/** Shows logs in the dock with the options they had when they were pinned. */
export function PinnedLogs({ select, name, view }: PinnedLogsProps) {
  const { scope } = useProjectSelection();
  // The live store does not have the sources of another project.
  return view?.chosen === undefined || (view.project ?? scope) !== scope ? (
    <LogViewer select={select} name={name} first={{}} {...view} isPinned />
  ) : (
    <SourceLogs select={select} name={name} view={view} chosen={view.chosen} />
  );
}

interface SourceLogsProps extends PinnedLogsProps {
  readonly chosen: string;
}

/** Follows sources that appear and disappear, like the logs page. */
function SourceLogs({ select: first, name, view, chosen }: SourceLogsProps) {
  const { select = first } = useSelection(parseQuery(chosen), useAvailableSources(), first);
  return <LogViewer select={select} name={name} first={{}} {...view} isPinned />;
}
