import { mask } from '@skep/contract';
import { defined, escapeLine } from '@skep/kernel';
import type { NotificationChannel, NotificationKind, NotificationSeverity } from '@skep/model';
import { fill, explainReason, type Reason, type Reader, type Texts, type Why } from '@skep/reasons';

import { HOURLY_MAX, compareSeverity, type Notice, type NoticeItem } from './decide.ts';

const ITEMS_MAX = 10;

/** A notice that is rendered in the language of a channel. */
export interface Message {
  readonly id: string;
  readonly atMs: number;
  readonly cluster: string;
  readonly state: Notice['state'] | 'test';
  readonly kind?: NotificationKind;
  readonly severity: NotificationSeverity;
  readonly title: string;
  /** Details below the title, one line per object. */
  readonly lines: readonly string[];
  readonly next?: string;
  readonly command?: string;
  readonly objects: readonly {
    readonly name: string;
    readonly stack?: string;
    readonly code?: string;
    readonly deployment?: string;
  }[];
}

export interface Envelope {
  readonly id: string;
  readonly atMs: number;
  readonly cluster: string;
}

type Filter = Pick<NotificationChannel, 'least' | 'kinds' | 'stacks'>;

/** Returns the part of a notice that matches the filter of a channel, or undefined if nothing does. */
export function filterNotice(notice: Notice, { least, kinds, stacks }: Filter): Notice | undefined {
  const { kind, severity, items } = notice;
  if (compareSeverity(severity, least) < 0) {
    return undefined;
  }
  if (kind === undefined) {
    return notice;
  }
  const matching =
    stacks === undefined || (kind !== 'service' && kind !== 'rollout')
      ? items
      : items.filter(({ stack }) => stacks.includes(stack ?? ''));
  return (kinds !== undefined && !kinds.includes(kind)) || matching.length === 0
    ? undefined
    : { ...notice, items: matching };
}

export function renderMessage(notice: Notice, envelope: Envelope, reader: Reader): Message {
  return escapeMessage(renderUnescaped(notice, envelope, reader));
}

/** Names and error messages come from users and containers, and receivers may show them in a terminal. */
function escapeMessage(message: Message): Message {
  const json = JSON.stringify(message, (_key, value: unknown) =>
    typeof value === 'string' ? escapeLine(value) : value,
  );
  return JSON.parse(json) as Message;
}

function renderUnescaped(notice: Notice, envelope: Envelope, reader: Reader): Message {
  const { state, kind, severity, items } = notice;
  const header = { ...envelope, state, severity };
  const { notices } = reader.texts;
  if (kind === undefined) {
    const text = fill(notices.heldText, { count: String(HOURLY_MAX) }) ?? '';
    return { ...header, title: notices.held, lines: [text], objects: [] };
  }
  const objects = items.slice(0, 100).map(({ name, stack, reason, code }) =>
    defined<Message['objects'][number]>({
      name,
      stack,
      code: reason?.code ?? code,
      deployment: reason?.params['deployment'],
    }),
  );
  const [only] = items;
  const common = { ...header, kind, objects };
  if (only === undefined || items.length > 1) {
    const titleOf = only?.metric === undefined ? groupTitle : usageTitle;
    return { ...common, title: titleOf(notice, notices), lines: detailLines(items, reader) };
  }
  if (only.reason === undefined) {
    return {
      ...common,
      title: formatText(notices, `over.${only.metric ?? kind}`, { name: only.name, code: only.code ?? '' }),
      lines: [],
    };
  }
  const { headline, next, command } = explain(only.reason, reader);
  return {
    ...common,
    title: kind === 'service' || kind === 'rollout' ? `${only.name}: ${headline}` : headline,
    lines: [],
    ...(state === 'news' && severity === 'info' ? {} : { next }),
    ...(command === undefined ? {} : { command }),
  };
}

export function testMessage(channel: string, envelope: Envelope, { texts }: Reader): Message {
  return escapeMessage({
    ...envelope,
    state: 'test',
    severity: 'info',
    title: fill(texts.notices.test, { channel }) ?? channel,
    lines: [fill(texts.notices.testText, { cluster: envelope.cluster }) ?? ''],
    objects: [],
  });
}

type NoticeTexts = Texts['notices'];

function formatText(notices: NoticeTexts, key: string, params: Readonly<Record<string, string>>): string {
  const text = (notices as Readonly<Record<string, string>>)[key] ?? '{name}';
  return fill(text, params) ?? Object.values(params).join(' ');
}

const UNREACHABLE_NODE_CODES: ReadonlySet<string> = new Set(['node.down', 'node.unknown', 'node.poweredOff']);

function usageTitle({ state, kind = 'service', items }: Notice, notices: NoticeTexts): string {
  const metric = items[0]?.metric;
  const topic = metric === 'autoscale' || metric === 'finding' ? metric : `usage.${kind}`;
  const key = state === 'over' ? `overAll.${topic}` : topic;
  return formatText(notices, key, { count: String(items.length) });
}

function groupTitle({ state, kind = 'service', items }: Notice, notices: NoticeTexts): string {
  // All items of a one-time event have the same code.
  const code = items[0]?.reason?.code ?? '';
  const eventKey =
    /^(?:volume|deployment|stack)\./.test(code) || code === 'service.runMissed' || code === 'service.newImage'
      ? code
      : code === 'service.rolledBack'
        ? 'rolledBack'
        : 'updated';
  // A node with a condition still responds.
  const hasConditions =
    kind === 'node' && items.some(({ reason }) => !UNREACHABLE_NODE_CODES.has(reason?.code ?? ''));
  const firingKey = hasConditions ? 'nodeConditions' : kind;
  const key = state === 'over' ? `overAll.${kind}` : state === 'news' ? eventKey : firingKey;
  return formatText(notices, key, { count: String(items.length) });
}

/** A raw error can quote a command line or mount options, and alerts leave the cluster. */
function explain(reason: Reason, reader: Reader): Why {
  return explainReason(mask(reason), reader);
}

function detailLines(items: readonly NoticeItem[], reader: Reader): readonly string[] {
  const lines = items.slice(0, ITEMS_MAX).map(({ name, reason }) => {
    const text = reason === undefined ? name : explain(reason, reader).headline;
    return text.includes(name) ? text : `${name}: ${text}`;
  });
  const more = items.length - ITEMS_MAX;
  return more > 0 ? [...lines, formatText(reader.texts.notices, 'more', { count: String(more) })] : lines;
}
