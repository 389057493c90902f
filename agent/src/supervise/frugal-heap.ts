/**
 * V8 lets the space for new objects grow to three times 16 MB when many containers start, and is no faster for it than
 * with 8. With 2 it collects four times as often, and spends twice the time on it.
 */
export const NEW_SPACE = '--max-semi-space-size=8';
/** For {@link giveBackWhenIdle}. */
export const COLLECTOR = '--expose-gc';

/**
 * For programs' `main`, before it loads anything: replaces this process (same pid, same arguments) by itself with a small
 * heap for new objects, which can be chosen only before V8 starts. Does nothing when somebody has chosen a size.
 */
export function limitNewSpace(): void {
  const chosen = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ');
  if (!/--max[-_]semi[-_]space[-_]size/.test(chosen)) {
    const program = [process.execPath, NEW_SPACE, COLLECTOR, ...process.execArgv, ...process.argv.slice(1)];
    process.execve?.(process.execPath, program, process.env);
  }
}
