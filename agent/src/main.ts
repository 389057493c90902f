import { holdProgramFiles } from '@skep/io/program-files';

import { limitNewSpace } from './supervise/heap/heap-flags.ts';

// This may re-execute the process. Loading the program is the slowest part of startup, so it comes afterwards.
limitNewSpace();
holdProgramFiles(import.meta.url);
void import('./program.ts');
