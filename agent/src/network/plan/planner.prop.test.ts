import fc from 'fast-check';
import { expect, test } from 'vitest';

import { KernelCache } from '../kernel/kernel-cache.ts';
import { reconcile } from '../kernel/reconcile.ts';
import { comparablePlan, plannerOfInputs } from '../testing/plan-networks.ts';
import { randomHistory } from '../testing/random-inputs.ts';

test('after any changes, the plan is the one for the last input alone', () => {
  fc.assert(
    fc.property(randomHistory, (inputs) => {
      const plan = plannerOfInputs();
      for (const input of inputs) {
        expect(comparablePlan(plan(input))).toBe(comparablePlan(plannerOfInputs()(input)));
      }
    }),
    { numRuns: 20 },
  );
});

test('the operations for the changed objects alone lead to the plan', () => {
  fc.assert(
    fc.property(randomHistory, (inputs) => {
      const plan = plannerOfInputs();
      const cache = new KernelCache(new Map());
      for (const input of inputs) {
        const { kernel } = plan(input);
        const veths = [...kernel.values.values()].filter(
          (object) =>
            object.kind === 'link' && object.type === 'veth' && !cache.objects.has(`link ${object.name}`),
        );
        cache.record(veths);
        const complete = reconcile(kernel.values, new Map(cache.objects));
        expect(cache.reconcile(kernel.values, kernel.takeChanges().keys())).toEqual(complete);
      }
    }),
    { numRuns: 25 },
  );
});
