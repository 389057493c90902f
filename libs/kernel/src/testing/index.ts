export { figureTable, median, timesBetter, type BenchFigure } from './bench-figures.ts';
export { benchOptions } from './bench-options.ts';
export { commandWords } from './command-words.ts';
export { globalTimers } from './global-timers.ts';
export { default as isolateEnvironment } from './isolate-environment.ts';
export { reservePort } from './reserve-port.ts';
export { isFirstTier, testSize } from './test-size.ts';
export { until } from './until.ts';
export { repeatLines, runWorstCases, type WorstCase } from './worst-cases.ts';
