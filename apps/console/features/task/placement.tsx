'use client';

import { useLocale } from 'use-intl';

import { groupByLacks } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { useReasonTexts } from '../../i18n/provider.tsx';
import type { TaskRow } from '../../live/rows.ts';
import { CommandLine } from '../../ui/controls/copy.tsx';

const LINES_MAX = 12;
const NAMES_MAX = 4;

interface PlacementProps {
  readonly task: TaskRow;
  /** The command that the page already shows as the next step. */
  readonly command: string | undefined;
}

/** Shows why each node rejects a pending task, and the smallest change that would let it be scheduled. */
export function Placement({ task, command }: PlacementProps) {
  const { labels } = useReasonTexts();
  const locale = useLocale();
  const key = task.status.state === 'pending' ? `${locale}/${task.id}/${String(task.version)}` : undefined;
  const { data } = useQuery(key, (signal) => call('explainTask', { params: { task: task.id }, signal }));
  const { nodes = [], change } = (key === undefined ? undefined : data?.placement) ?? {};
  const groups = groupByLacks(nodes.map(({ name, reasons }) => ({ name, lacks: reasons })));
  if (groups.length === 0) {
    return null;
  }
  const more = (count: number) => labels.more.replace('{count}', String(count));
  const hiddenCount = groups.slice(LINES_MAX).flatMap((group) => group.nodes).length;
  return (
    <div className="mt-2 space-y-2">
      {change === undefined || change === command ? null : (
        <div>
          <p className="text-xs text-muted">{labels.change}</p>
          <CommandLine command={change} />
        </div>
      )}
      <table className="w-full text-left">
        <caption className="text-left text-xs text-muted">{labels.nodes}</caption>
        <tbody>
          {groups.slice(0, LINES_MAX).map((group) => (
            <tr key={group.nodes[0]} className="align-baseline">
              <th scope="row" className="py-0.5 pr-4 font-medium break-words">
                {group.nodes.slice(0, NAMES_MAX).join(', ')}
                {group.nodes.length > NAMES_MAX ? (
                  <details className="font-normal text-muted">
                    <summary>{more(group.nodes.length - NAMES_MAX)}</summary>
                    {group.nodes.slice(NAMES_MAX).join(', ')}
                  </details>
                ) : null}
              </th>
              <td className="py-0.5 break-words">{group.lacks.join(' ')}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {hiddenCount === 0 ? null : <p className="text-xs text-muted">{more(hiddenCount)}</p>}
    </div>
  );
}
