import { conditionFinding } from './find.ts';
import { say, type Reader } from './say.ts';
import { fill, type Params } from './texts.ts';

/** What is on record of an event. */
export interface EventFacts {
  readonly action: string;
  readonly severity: 'info' | 'warning' | 'error';
  readonly target: { readonly name?: string | undefined };
  readonly attributes?: Readonly<Record<string, string>> | undefined;
}

/** Before the parameters of a task's reason among the attributes of its event. */
const REASON_PARAM = 'reason.';

/** Ended tasks: what there is to say is their reason. */
const ENDS: ReadonlySet<string> = new Set(['task.failed', 'task.rejected']);

/**
 * What happened, in the reader's language. Undefined where the record lacks what the sentence needs, as those of older
 * managers do: then its own English text is left.
 */
export function tellEvent(event: EventFacts, reader: Reader): string | undefined {
  const { action, target, attributes = {} } = event;
  const service = attributes['service'];
  const slot = attributes['slot'];
  const place = service === undefined || slot === undefined || slot === '0' ? service : `${service}.${slot}`;
  if (ENDS.has(action)) {
    const reason = reasonOf(attributes, reader);
    return place === undefined || reason === undefined ? undefined : `${place}: ${reason}`;
  }
  if (action === 'node.condition') {
    return say(conditionFinding(attributes['condition'] ?? '', target.name ?? '', attributes), reader)
      .headline;
  }
  const texts: Readonly<Record<string, string>> = reader.texts.events;
  const text = texts[variantOf(action, event)];
  // People are called by their names; tokens and hosts stay what they are.
  const by = attributes['by']?.replace(/^user:/, '');
  return text === undefined ? undefined : fill(text, { ...attributes, by, name: target.name, place });
}

/** Some happenings have one action and more than one story. */
function variantOf(action: string, { severity, attributes }: EventFacts): string {
  if (action === 'rollout.completed' && severity !== 'info') {
    return 'rollout.incomplete';
  }
  if (action.startsWith('volume.') && severity === 'info') {
    return action.replace(/-failed$/, '-cancelled');
  }
  return action === 'rollout.paused' && attributes?.['by'] !== undefined ? 'rollout.pausedBy' : action;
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
  const { headline } = say({ code, params }, reader);
  return headline === reader.texts.says['engine.unknown'] ? undefined : headline;
}
