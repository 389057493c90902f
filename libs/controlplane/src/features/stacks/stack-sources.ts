import type { StackSpecs, StoredText } from '@skep/compose';
import {
  STACK_SOURCE_BYTES_MAX,
  type FieldProblem,
  type RequestOf,
  type StackSourceView,
} from '@skep/contract';
import { SwarmError, defined, isSwarmError } from '@skep/kernel';
import { shortName, type Stack, type StackSnapshot } from '@skep/model';
import { FILE_LABEL } from '@skep/model/stack-label';
import { originalNameOf } from '@skep/orchestrator/core/commands/payload-versions';
import { resolveStack } from '@skep/orchestrator/core/commands/resolve';
import { withLiveRevision } from '@skep/orchestrator/features/releases/released-revision';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import { projectOf, type ReadTx } from '@skep/store';

import { toBlockers } from './dry-run.ts';
import { exportInput } from './export-input.ts';
import { candidateRevisions, planLiveSource } from './live-source.ts';
import type { ParsedCompose, ComposeText, ExistingPayloads } from './parse-compose.ts';
import type { ParsedVariables, VariablesText } from './parse-variables.ts';
import { asPreview } from './preview-stack.ts';
import { isManaged, qualifyStack } from './qualify-stack.ts';
import { deployedDirectories, withCurrentDirectories } from './stack-directories.ts';
import type { StackPorts } from './stack-ports.ts';
import { packTexts, unpackTexts } from './stack-snapshot.ts';

type SourcePorts = Pick<StackPorts<unknown>, 'view' | 'compose' | 'history'> & {
  readonly images: Pick<StackPorts<never>['images'], 'qualify'>;
};
type PlanBody = RequestOf<'planStack'>['body'];

export interface DesiredStack extends StackSpecs {
  /** The snapshot of the target revision, in a rollback. */
  readonly former?: Pick<StackSnapshot, 'packed' | 'payloads'>;
}

export interface ParsedStack extends ParsedCompose {
  readonly stack?: DesiredStack;
}

/** The longest snapshot of a revision. One Raft entry contains several. */
const PACKED_LENGTH_MAX = 128 * 1024;

/** Resolves the desired state of a stack from a Compose file or from an earlier revision. */
export class StackSources {
  readonly #ports: SourcePorts;

  constructor(ports: SourcePorts) {
    this.#ports = ports;
  }

  /** Expands the `.env` file of a stack. */
  variables(text: VariablesText): Promise<ParsedVariables> {
    return this.#ports.compose.variables(text);
  }

  /** Generates a Compose file for the current state of a stack. @throws SwarmError `not_found`. */
  export(name: string): Promise<string> {
    return this.#ports.compose.export(this.#ports.view((tx) => exportInput(tx, name)));
  }

  /**
   * Returns the Compose file of a revision. For a stack that was deployed without one, it is generated. Without
   * `revision`, it is the file that an edit starts from, which describes what is live after a rollback.
   */
  async source(name: string, revision?: number): Promise<StackSourceView> {
    const stack = this.#ports.view((tx) => resolveStack(tx, name));
    if (revision !== undefined && revision !== stack.revision) {
      return this.#ports.history.stackSource(stack.id, revision);
    }
    const live = revision === undefined ? await this.#liveText(stack) : undefined;
    const source = live?.source ?? stack.source ?? (await this.export(stack.name));
    return defined({
      name: stack.name,
      revision: stack.revision,
      deployedBy: stack.deployedBy,
      deployedAtMs: stack.deployedAtMs ?? stack.updatedAtMs,
      message: stack.message,
      // The migration that removes secrets from stored files runs in the background, so a read must not rely on it.
      ...(await this.#ports.compose.clean(source, live?.variables ?? stack.variables ?? {})),
    });
  }

  /** Returns undefined if nothing was rolled back. */
  async #liveText(stack: Stack): Promise<StoredText | undefined> {
    const { name, copies = [], variables = {} } = stack;
    const revisions = this.#ports.view((tx) => candidateRevisions(tx, stack));
    if (revisions.length === 0) {
      return undefined;
    }
    const [current, good] = await Promise.all(
      revisions.map(async (revision) => {
        const snapshot = copies.find((each) => each.revision === revision);
        return snapshot && (await this.#readSnapshot(name, snapshot)).stack;
      }),
    );
    const plan =
      current === undefined || (good === undefined && revisions.length > 1)
        ? undefined
        : this.#ports.view((tx) => planLiveSource(tx, name, current, good));
    if (plan?.changes.length === 0) {
      return plan.file;
    }
    const edited =
      plan &&
      (await this.#ports.compose.edit({ stack: name, source: plan.file.source, changes: plan.changes }));
    if (plan !== undefined && edited !== undefined) {
      return { source: edited.source, variables: { ...plan.file.variables, ...edited.variables } };
    }
    const input = this.#ports.view((tx) => exportInput(tx, name, (each) => withLiveRevision(tx, each).spec));
    return { source: await this.#ports.compose.export(input), variables };
  }

  /**
   * @throws SwarmError `too_large` for a file, `not_found` for a stack or revision, `unavailable` without the history.
   */
  async read(name: string, body: PlanBody & Pick<ComposeText, 'isBuilding'>): Promise<ParsedStack> {
    const { revision, source = '', variables, files, isBuilding } = body;
    if (revision === undefined) {
      assertSize(source);
      return this.#read({ name, source, variables, files, isBuilding });
    }
    const snapshots = this.#ports.view((tx) => resolveStack(tx, name)).copies ?? [];
    const snapshot = snapshots.find((one) => one.revision === revision);
    const parsed =
      snapshot === undefined
        ? await this.#readFromHistory(name, revision)
        : await this.#readSnapshot(name, snapshot);
    const { stack } = parsed;
    if (stack === undefined) {
      return { ...parsed, errors: parsed.errors.map((error) => withRevision(error, revision)), warnings: [] };
    }
    const lost = this.#ports.view((tx) => lostPayloads(tx, stack, snapshot?.payloads ?? {}));
    const { services, warnings } = this.#ports.view((tx) => withCurrentDirectories(tx, stack, revision));
    return {
      ...parsed,
      stack: { ...stack, services },
      warnings: [
        ...warnings,
        ...lost.map((what) => ({
          path: what,
          code: 'text_gone',
          message: `${what} keeps its current value, because the value of revision ${String(revision)} is no longer stored`,
        })),
      ],
    };
  }

  async #readSnapshot(name: string, { packed, payloads }: StackSnapshot): Promise<ParsedStack> {
    const { whole: standalone, ...original } = unpackTexts(packed);
    const parsed = { ...(await this.#read({ name, source: standalone }, payloads)), missing: [] };
    return parsed.stack === undefined
      ? parsed
      : { ...parsed, stack: { ...parsed.stack, ...original, former: { packed, payloads } } };
  }

  /** A revision without a snapshot has only its Compose file, which may reference missing files. */
  async #readFromHistory(name: string, revision: number): Promise<ParsedStack> {
    try {
      const { source, variables } = await this.source(name, revision);
      return await this.#read({ name, source, variables });
    } catch (error: unknown) {
      if (!isSwarmError(error, 'unavailable')) {
        throw error;
      }
      const message = `revision ${String(revision)} is stored only in the history database: ${error.message}`;
      throw new SwarmError('unavailable', message, { cause: error, details: error.details });
    }
  }

  async #read(text: ComposeText, payloads: StackSnapshot['payloads'] = {}): Promise<ParsedCompose> {
    const parsed = await this.#ports.compose.read(
      { ...text, directories: this.#ports.view((tx) => deployedDirectories(tx, text.name)) },
      this.#ports.view((tx) =>
        withShortNames(projectOf(tx, text.name), [
          ...survivingPayloads(tx, payloads),
          ...currentPayloads(tx, text.name),
        ]),
      ),
    );
    const { stack, ...rest } = parsed;
    if (stack === undefined) {
      return parsed;
    }
    try {
      const qualified = this.#ports.view((tx) => qualifyStack(tx, asPreview(tx, stack)));
      const services = await this.#ports.images.qualify(qualified.services);
      return { ...rest, stack: { ...qualified, services } };
    } catch (error: unknown) {
      return { ...rest, errors: toBlockers(error) };
    }
  }

  /** Returns the snapshot for a rollback to this revision, or undefined if it is too long or the parser is busy. */
  async pack(stack: DesiredStack): Promise<string | undefined> {
    if (stack.former !== undefined) {
      return stack.former.packed;
    }
    try {
      const standalone = await this.#ports.compose.export({
        name: stack.name,
        services: stack.services,
        failureAction: stack.failureAction,
        networks: stack.networks.filter(({ isExternal }) => !isExternal).map(({ spec }) => spec),
        secrets: stack.secrets
          .filter(isManaged)
          .map(({ name, labels, templating }) => ({ name, labels, templating })),
        configs: this.#ports.view((tx) =>
          stack.configs.filter(isManaged).map(({ name, labels, data, templating }) => ({
            name,
            labels,
            templating,
            data: data ?? tx.byName('config', name)?.data,
          })),
        ),
      });
      const { stored, oneShotCandidates } = stack;
      const packed = packTexts({ stored, oneShotCandidates, whole: standalone });
      return packed.length <= PACKED_LENGTH_MAX ? packed : undefined;
    } catch (error: unknown) {
      if (isSwarmError(error)) {
        return undefined;
      }
      throw error;
    }
  }
}

/** Returns the secrets and configs of an earlier revision whose values are no longer stored. */
function lostPayloads(tx: ReadTx, stack: StackSpecs, payloads: StackSnapshot['payloads']): string[] {
  return (['secret', 'config'] as const).flatMap((kind) =>
    stack[`${kind}s`]
      .filter(
        ({ isKept, name }) =>
          isKept === true && tx.get(kind, payloads[`${kind}/${name}`] ?? '') === undefined,
      )
      .map(({ name }) => `${kind} ${name}`),
  );
}

/** A Compose file can give a secret or config an explicit name, without the prefix of its project. */
function withShortNames(
  project: string,
  payloads: readonly (readonly [string, string | undefined])[],
): ExistingPayloads {
  return new Map([...payloads.map(([name, file]) => [shortName(project, name), file] as const), ...payloads]);
}

function currentPayloads(tx: ReadTx, name: string): ExistingPayloads {
  const { secrets, configs } = objectsOfStack(tx, name);
  return new Map(
    [...secrets, ...configs]
      .filter((payload) => originalNameOf(payload) === undefined)
      .map(({ spec }) => [spec.name, spec.labels?.[FILE_LABEL]]),
  );
}

/** Returns the secrets and configs of a snapshot that still exist. Replaced ones have a versioned name. */
function survivingPayloads(tx: ReadTx, payloads: StackSnapshot['payloads']): ExistingPayloads {
  return new Map(
    Object.entries(payloads).flatMap(([key, id]): [string, string | undefined][] => {
      const [kind, name = ''] = key.split('/');
      const payload = kind === 'secret' ? tx.get('secret', id) : tx.get('config', id);
      return payload === undefined ? [] : [[name, payload.spec.labels?.[FILE_LABEL]]];
    }),
  );
}

/** Drops the position of an error, because the user does not see the file of a revision. */
function withRevision({ path, code, message }: FieldProblem, revision: number): FieldProblem {
  return { path, code, message: `revision ${String(revision)}: ${path === '' ? '' : `${path}: `}${message}` };
}

function assertSize(source: string): void {
  const bytes = Buffer.byteLength(source, 'utf8');
  if (bytes > STACK_SOURCE_BYTES_MAX) {
    throw new SwarmError(
      'too_large',
      `the Compose file is ${String(bytes)} bytes; the limit is ${String(STACK_SOURCE_BYTES_MAX)}`,
      { fields: [{ path: 'source', code: 'too_large', message: 'is too long' }] },
    );
  }
}
