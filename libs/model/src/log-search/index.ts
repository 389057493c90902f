/** The parts of log search that nodes, managers and the console share. They load no schemas. */
export { LevelCounts, type LogHistogram } from './level-counts.ts';
export { LOG_LEVELS, inheritsLevel, logLevelAfter, type LogLevel } from './log-level.ts';
export { LogMatcher, escapeRegex, patternError, type LogFilter } from './log-matcher.ts';
export { LogPage, compareNs, latestNs, millisecondsOf, nanosecondsOf, nextNs } from './log-page.ts';
