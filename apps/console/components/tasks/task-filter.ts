import type { ViewState } from '@skep/reasons';

import { nodeName, stackOf, taskName, type NodeRow, type TaskRow } from '../../live/rows.ts';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { stateFilterValues } from '../cluster/state-filter.ts';

/** Returns the filterable fields of a task, for lists and the map. `stateLabel` is the translated state. */
export function taskFilterFields(
  task: TaskRow,
  node: NodeRow | undefined,
  { state, stateLabel }: { readonly state: ViewState; readonly stateLabel: string },
): FilterFields {
  return {
    name: taskName(task, node),
    service: task.serviceName,
    stack: stackOf(task.labels),
    state: [...stateFilterValues(state, stateLabel), task.status.state],
    node: node === undefined ? undefined : nodeName(node),
    image: task.image,
    id: task.id,
  };
}
