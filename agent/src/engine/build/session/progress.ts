import { shortDigest } from '@skep/oci';

import type { BuildRequest } from '../../api/build-api.ts';
import { MAIN_CONTEXT, sourcesOf, type Stage, type Step } from '../../dockerfile/build-plan.ts';

export interface StepProgress {
  readonly output: (stream: 'stdout' | 'stderr', text: string) => Promise<void>;
  /** `id` is a digest or 64 hexadecimal digits. */
  finish(id: string, isCached: boolean): Promise<void>;
  fail(error: unknown): Promise<void>;
}

type Listeners = Pick<BuildRequest, 'onOutput' | 'onEvent'>;

/** Reports a build as the text of Docker's classic builder, and as events for BuildKit clients. */
export class BuildProgress {
  readonly #listeners: Listeners;
  #count = 0;
  #isLineOpen = false;

  constructor(listeners: Listeners) {
    this.#listeners = listeners;
  }

  /** Writes a line that only the classic builder shows. */
  async line(text: string): Promise<void> {
    await this.#write(`${this.#isLineOpen ? '\n' : ''}${text}\n`, 'stdout');
  }

  async warn(text: string): Promise<void> {
    await this.line(`WARNING: ${text}`);
    await this.#listeners.onEvent?.({ kind: 'warning', text });
  }

  /** Shows work that is not an instruction. */
  async internal<T>(name: string, work: () => Promise<T>): Promise<T> {
    const { onEvent } = this.#listeners;
    const step = (this.#count += 1);
    await onEvent?.({ kind: 'step', step, name });
    try {
      const result = await work();
      await onEvent?.({ kind: 'done', step });
      return result;
    } catch (error: unknown) {
      await onEvent?.({ kind: 'done', step, error });
      throw error;
    }
  }

  /** Starts a step of a stage, or its FROM instruction. */
  async start(stage: Stage, stageCount: number, instruction?: Step): Promise<StepProgress> {
    const number = instruction === undefined ? 1 : stage.steps.indexOf(instruction) + 2;
    const prefix = stageCount > 1 ? `[${stage.index + 1}/${stageCount}] ` : '';
    await this.line(
      `${prefix}Step ${number}/${stage.steps.length + 1} : ${(instruction ?? stage.from).text}`,
    );
    const name = stepName(stage, stageCount, instruction ?? stage.from);
    const onEvent = name === '' ? undefined : this.#listeners.onEvent;
    const step = (this.#count += 1);
    await onEvent?.({ kind: 'step', step, name });
    return {
      output: async (stream, text) => {
        await this.#write(text, stream);
        await onEvent?.({ kind: 'output', step, stream, text });
      },
      finish: async (id, isCached) => {
        if (isCached) {
          await this.line(' ---> Using cache');
          await onEvent?.({ kind: 'cached', step });
        }
        await this.line(` ---> ${shortDigest(id)}`);
        await onEvent?.({ kind: 'done', step });
      },
      fail: async (error) => onEvent?.({ kind: 'done', step, error }),
    };
  }

  async #write(text: string, stream: 'stdout' | 'stderr'): Promise<void> {
    this.#isLineOpen = !text.endsWith('\n');
    await this.#listeners.onOutput?.(text, stream);
  }
}

/** `[stage 2/4] RUN make`. Empty for an instruction that BuildKit clients do not show. */
function stepName(stage: Stage, stageCount: number, step: Stage['from']): string {
  const shown = [
    ...(stage.base.kind === 'image' ? [stage.from] : []),
    ...stage.steps.filter(({ operation }) => operation !== undefined),
  ];
  const isNamed =
    stageCount > 1 ||
    sourcesOf(stage.steps).some((source) => source !== MAIN_CONTEXT) ||
    stage.steps.some(
      ({ operation }) => operation?.kind === 'run' && operation.mounts.some(({ type }) => type !== 'script'),
    );
  const total = String(shown.length);
  const number = String(shown.indexOf(step) + 1).padStart(total.length);
  return shown.includes(step) ? `[${isNamed ? `${stage.name} ` : ''}${number}/${total}] ${step.title}` : '';
}
