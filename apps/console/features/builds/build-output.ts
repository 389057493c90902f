import type { BuildEvent, BuildView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

/** As much as a node stores of a log. */
export const LOG_LENGTH_MAX = 1024 * 1024;
/** The line with which a node, too, marks a log whose start it has discarded. */
const TRUNCATED_LINE = '[earlier output was discarded]\n';

export interface BuildOutput {
  readonly text: string;
  /** The incomplete last line of the response. */
  readonly rest: string;
  /** Whether the response had its last event. */
  readonly isFinished: boolean;
}

export const NO_OUTPUT: BuildOutput = { text: '', rest: '', isFinished: false };

/** Adds a chunk of a log response, which has one JSON event per line. Only the end of a long log is kept. */
export function appendChunk(output: BuildOutput, chunk: string): BuildOutput {
  const lines = (output.rest + chunk).split('\n');
  const rest = lines.pop() ?? '';
  const events = lines.filter((line) => line !== '').map((line) => JSON.parse(line) as BuildEvent);
  const added = events.map((event) => (event.type === 'output' ? event.text : '')).join('');
  const text = output.text + added;
  return {
    text:
      text.length > TRUNCATED_LINE.length + LOG_LENGTH_MAX
        ? TRUNCATED_LINE + text.slice(-LOG_LENGTH_MAX)
        : text,
    rest,
    isFinished: output.isFinished || events.some(({ type }) => type === 'finished'),
  };
}

/** Keeps only the last state of each line that a progress bar has overwritten, as a terminal does. */
export function withoutOverwritten(text: string): string {
  return text
    .split('\n')
    .map((line) => line.split('\r').findLast((part) => part !== '') ?? '')
    .join('\n');
}

const STATES: Readonly<Partial<Record<string, Omit<ViewState, 'label'>>>> = {
  running: { family: 'go', glyph: 'preparing' },
  complete: { family: 'ok', glyph: 'complete' },
  failed: { family: 'bad', glyph: 'failed' },
  cancelled: { family: 'off', glyph: 'stopped' },
};

/** A state from a newer manager is shown as unknown. */
export function buildState({ state }: Pick<BuildView, 'state'>): ViewState {
  const style = STATES[state];
  return style === undefined
    ? { family: 'wait', glyph: 'unknown', label: 'task.unknown' }
    : { ...style, label: `build.${state}` };
}
