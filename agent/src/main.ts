import { limitNewSpace } from './supervise/heap/heap-flags.ts';

// This may re-execute the process. Loading the program is the slowest part of startup, so it comes afterwards.
limitNewSpace();
void import('./program.ts');
