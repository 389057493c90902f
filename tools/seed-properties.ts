import fc from 'fast-check';

import { testSize } from '@skep/kernel/testing';

/*
 * Runs before every unit test file. Property tests use a fixed seed in the gate, so that its result depends only on the
 * code, and a new seed in a soak run. A failure prints the seed, and SKEP_SEED repeats it.
 */
const seed = process.env['SKEP_SEED'] ?? testSize({ gate: 1, soak: undefined });
fc.configureGlobal(seed === undefined ? {} : { seed: Number(seed) });
