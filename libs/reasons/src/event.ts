import { explainReason, type Reader } from './explain.ts';
import { principalName } from './principal-name.ts';
import { conditionReason } from './problems.ts';
import { fill, type Params } from './texts.ts';

export interface EventFacts {
  readonly action: string;
  readonly severity: 'info' | 'warning' | 'error';
  readonly target: { readonly name?: string | undefined };
  readonly message?: string;
  readonly attributes?: Readonly<Record<string, string>> | undefined;
}

/** Prefix of the event attributes that hold the parameters of a task's reason. */
const REASON_PARAM = 'reason.';

/** Actions that are described by the task's reason. */
const TASK_FAILURE_ACTIONS: ReadonlySet<string> = new Set(['task.failed', 'task.rejected']);

/**
 * Describes an event in the reader's language. Returns undefined if a required attribute is missing. The
 * caller then shows the stored English message.
 */
export function describeEvent(event: EventFacts, reader: Reader): string | undefined {
  const { action, target, attributes = {} } = event;
  const service = attributes['service'];
  const slot = attributes['slot'];
  const slotName =
    service === undefined || slot === undefined || slot === '0' ? service : `${service}.${slot}`;
  if (TASK_FAILURE_ACTIONS.has(action)) {
    const reason = reasonOf(attributes, reader);
    return fill(reader.texts.events['task.reason'], { place: slotName, reason });
  }
  if (action === 'node.condition') {
    return explainReason(
      conditionReason(attributes['condition'] ?? '', target.name ?? '', attributes),
      reader,
    ).headline;
  }
  const texts: Readonly<Record<string, string>> = reader.texts.events;
  const key = variantOf(action, event);
  const isRollback = attributes['rollback'] === 'true';
  const text = (isRollback ? texts[`${key}.rollback`] : undefined) ?? texts[key];
  const by = attributes['by'] === undefined ? undefined : principalName(attributes['by']);
  return text === undefined
    ? undefined
    : fill(text, { ...attributes, by, name: target.name, place: slotName });
}

/** Returns the message key. Some actions have several messages. */
function variantOf(action: string, { severity, attributes = {} }: EventFacts): string {
  if (['rollout.paused', 'rollout.rolled-back'].includes(action) && attributes['cause'] !== undefined) {
    return `${action}.cause`;
  }
  if (action === 'rollout.completed' && severity !== 'info') {
    return 'rollout.incomplete';
  }
  if (action === 'task.looping' && attributes['rejected'] === 'true') {
    return 'task.retrying';
  }
  if (action === 'service.autoscaled' && attributes['metric'] !== undefined) {
    return `${action}.${attributes['metric']}`;
  }
  if (action.startsWith('volume.') && severity === 'info') {
    return action.replace(/-failed$/, '-cancelled');
  }
  return action === 'rollout.paused' && attributes['by'] !== undefined ? 'rollout.pausedBy' : action;
}

function reasonOf(attributes: Readonly<Record<string, string>>, reader: Reader): string | undefined {
  const code = attributes['reason'];
  if (code === undefined) {
    return undefined;
  }
  const reported = Object.entries(attributes)
    .filter(([name]) => name.startsWith(REASON_PARAM))
    .map(([name, value]) => [name.slice(REASON_PARAM.length), value] as const);
  const params: Params = {
    self: attributes['service'],
    node: attributes['node'],
    ...Object.fromEntries(reported),
  };
  const { headline } = explainReason({ code, params }, reader);
  return headline === reader.texts.problems['engine.unknown'] ? undefined : headline;
}
