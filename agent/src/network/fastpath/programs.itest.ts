import { expect, test } from 'vitest';

import { closeFd } from '../kernel/libc.ts';
import { createMap, loadProgram } from './bpf.ts';
import {
  ARRIVAL_MAP,
  FLOWS_MAP,
  GENERATION_MAP,
  kernelFeatures,
  learnProgram,
  useProgram,
} from './programs.ts';

test.each(['5.10.0', '5.11.0', '6.7.0'])('the verifier accepts the programs for kernel %s', (release) => {
  const kernel = kernelFeatures(release);
  const maps = {
    flows: createMap(FLOWS_MAP),
    generation: createMap(GENERATION_MAP),
    arrival: createMap(ARRIVAL_MAP),
  };
  const programs = [
    useProgram(maps, kernel),
    learnProgram(maps, kernel, 'hosts'),
    learnProgram(maps, kernel, 'container'),
  ].map((code) => loadProgram('skep_test', code));
  expect(programs.every((descriptor) => descriptor > 0)).toBe(true);
  [...programs, ...Object.values(maps)].forEach(closeFd);
});
