/**
 * By default, V8 grows the young generation to 3 x 16 MB when many containers start, which is no faster than 8 MB. With
 * 2 MB it collects four times as often and spends twice as long in GC. Most other V8 flags, such as `--expose-gc`,
 * invalidate the code cache of Node's built-in modules, which each thread then compiles.
 */
export const SEMI_SPACE_FLAG = '--max-semi-space-size=8';

/**
 * Re-executes this process (same PID and arguments) with a small young generation, which can only be set before V8
 * starts. Call it before loading other modules. Does nothing if a size is already set.
 */
export function limitNewSpace(): void {
  const nodeFlags = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ');
  if (!/--max[-_]semi[-_]space[-_]size/.test(nodeFlags)) {
    const program = [process.execPath, SEMI_SPACE_FLAG, ...process.execArgv, ...process.argv.slice(1)];
    process.execve?.(process.execPath, program, process.env);
  }
}
