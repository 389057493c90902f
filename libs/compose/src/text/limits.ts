import { Budget } from '@skep/kernel/budget';

const MIB = 1024 * 1024;

/** What a value costs in addition to its text, so that a budget also limits the number of values. */
export const VALUE_SIZE = 32;

/** The budget of the env files that set the variables of a stack. */
export const variablesBudget = (): Budget =>
  new Budget(4 * MIB, 'the variables expand to more than 4 MiB in total; use fewer or shorter values');

/** The budget of a stack. An alias, a variable or a file counts each time that it is used. */
export const stackBudget = (): Budget =>
  new Budget(
    16 * MIB,
    'the stack expands to more than 16 MiB, counting each use of an alias, a variable or a file; repeat fewer large values, or split the stack',
  );
