import { isDeepStrictEqual } from 'node:util';

import { Inject, Injectable } from '@nestjs/common';
import { stackOfOne } from '@skep/compose';
import { mask, type FieldProblem, type RequestOf, type ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import {
  ComposeReader,
  ServicePlanner,
  toBlockers,
  toPlan,
  withNetworkNames,
  mergeTextEdit,
  type ParsedCompose,
} from '@skep/controlplane/stacks';
import { ServiceSpec, type Service } from '@skep/model';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { qualifyServiceSpec } from '@skep/orchestrator/features/references/project-names';
import { completeState, projectOf } from '@skep/store';

import { CONTROL_PLANE } from '../../core/tokens.ts';
import { isMaskedFor } from '../../masking/mask.ts';
import type { Caller } from '../../request/request-context.ts';
import { validateValue } from '../../request/validate.ts';

/** Exports a service as a compose file, and plans the change that an edit of this file makes. */
@Injectable()
export class ServiceComposeService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(ComposeReader) private readonly reader: ComposeReader,
    @Inject(ServicePlanner) private readonly plans: ServicePlanner<Caller>,
  ) {}

  /** @throws SwarmError `not_found`. */
  async export(ref: string, { principal }: Caller): Promise<ResponseOf<'exportService'>> {
    const { spec } = this.#find(ref);
    // Masking works on fields, so it must happen before the spec becomes text.
    const visible = this.controlPlane.view((tx) => isMaskedFor(tx, principal.role)) ? mask(spec) : spec;
    return { name: spec.name, source: await this.reader.export(stackOfOne(visible)) };
  }

  async plan(
    ref: string,
    { source, from }: RequestOf<'planService'>['body'],
    caller: Caller,
  ): Promise<ResponseOf<'planService'>> {
    const baseRev = this.controlPlane.appliedRev();
    const { id, version, spec: current } = this.#find(ref);
    const written = await this.#read(current, source);
    const opened = await this.#read(current, from ?? (await this.reader.export(stackOfOne(current))));
    const { warnings } = written;
    const [before] = opened.stack?.services ?? [];
    const [after] = written.stack?.services ?? [];
    if (before === undefined || after === undefined) {
      const blockers = after === undefined ? written.errors : opened.errors.map(inOriginalFile);
      return { ...toPlan({ baseRev, actions: [], warnings, blockers }), version };
    }
    try {
      const changed = mergeTextEdit(current, { opened: before, written: after });
      const edited = isDeepStrictEqual(changed, current) ? current : validateValue(ServiceSpec, changed);
      const spec = this.controlPlane.view((tx) =>
        qualifyServiceSpec(completeState(tx), projectOf(tx, current.name), edited),
      );
      const plan = await this.plans.plan({ kind: 'service', service: id, spec }, caller);
      return { ...plan, warnings: [...warnings, ...plan.warnings], version, spec };
    } catch (error: unknown) {
      return { ...toPlan({ baseRev, actions: [], warnings, blockers: toBlockers(error) }), version };
    }
  }

  /** The spec has network names instead of IDs. */
  #find(ref: string): Pick<Service, 'id' | 'version' | 'spec'> {
    return this.controlPlane.view((tx) => {
      const { id, version, spec } = resolveService(tx, ref);
      return { id, version, spec: withNetworkNames(tx, spec) };
    });
  }

  #read(spec: ServiceSpec, source: string): Promise<ParsedCompose> {
    return this.reader.read({ name: stackOfOne(spec).name, source, service: spec.name }, new Map());
  }
}

/** Drops the position, which refers to the original file and not to the edited one. */
function inOriginalFile({ path, code, message }: FieldProblem): FieldProblem {
  return { path, code, message: `in the original Compose file: ${path}: ${message}` };
}
