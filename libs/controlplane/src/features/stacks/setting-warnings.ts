import type { StackSpecs } from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import type { Labels, ServiceSpec } from '@skep/model';
import { labelProblems, type LabelTarget } from '@skep/model/settings';

const WARNINGS_MAX = 20;

type LabelSet = readonly [owner: string, target: LabelTarget, path: string, labels: Labels | undefined];

function labelSetsOf({ name, labels, task: { container } }: ServiceSpec): LabelSet[] {
  const { mounts = [] } = container;
  return [
    [name, 'service', 'labels', labels],
    [name, 'container', 'task.container.labels', container.labels],
    ...mounts.map(({ volume }): LabelSet => [name, 'volume', 'task.container.mounts', volume?.labels]),
  ];
}

/** Reports the `skep.*` labels that were accepted although they are unknown, invalid or misplaced. */
export function settingWarnings(stack: Partial<StackSpecs>): FieldProblem[] {
  const { services = [], secrets = [], configs = [], networks = [], fieldPositions } = stack;
  const sets = [
    ...services.flatMap(labelSetsOf),
    ...secrets.map(({ name, labels }): LabelSet => [name, 'secret', 'secrets', labels]),
    ...configs.map(({ name, labels }): LabelSet => [name, 'config', 'configs', labels]),
    ...networks.map(({ spec }): LabelSet => [spec.name, 'network', 'networks', spec.labels]),
  ];
  const warnings: FieldProblem[] = [];
  for (const [owner, target, path, labels] of sets) {
    for (const { label, message } of labelProblems(labels, target)) {
      const position = fieldPositions?.get(`${owner} ${path}.${label}`);
      warnings.push({ path, code: 'invalid_label', ...position, message: `${owner}: ${message}` });
      if (warnings.length === WARNINGS_MAX) {
        return warnings;
      }
    }
  }
  return warnings;
}
