import type { StreamInput } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import type { OneOffOptions } from '@skep/model';

import { FakeStream } from '../../../manager/test/fake-stream.ts';

const PROMPT = '/ # ';

/** A command in a task or a standalone container. */
interface ExecRequest {
  readonly taskId?: string;
  readonly command: readonly string[];
  readonly cols?: number | undefined;
  readonly rows?: number | undefined;
  readonly shell?:
    | { readonly resume?: { readonly id: string; readonly seen: number } | undefined }
    | undefined;
}

/** The exec sessions of all nodes. A detached session stays alive, as on a real node. */
export class Shells {
  /** The ID of a task whose image has no shell. Tests set it. */
  shellless: string | undefined;
  readonly oneOffCommands: (readonly string[])[] = [];
  readonly #shells = new Map<string, Shell>();

  /** Opens or resumes a session. As on a real node, a failure is a stream that ends with the error. */
  open(request: ExecRequest): FakeStream {
    const resume = request.shell?.resume;
    const existing = this.#shells.get(resume?.id ?? '');
    const error = existing === undefined ? this.#errorFor(request) : undefined;
    if (error !== undefined) {
      const stream = new FakeStream();
      stream.end(error);
      return stream;
    }
    const shell = existing ?? new Shell(request);
    const id = resume?.id ?? `s${String(this.#shells.size + 1)}`;
    this.#shells.set(id, shell);
    const stream = new ShellStream(shell);
    shell.attach(stream, request.shell === undefined ? undefined : { id, seen: resume?.seen ?? 0 });
    return stream;
  }

  /** Starts a one-off task. Every command behaves like a shell. */
  run({ cmd = [], cols, rows }: OneOffOptions): FakeStream {
    this.oneOffCommands.push(cmd);
    const shell = new Shell({ command: cmd, cols, rows });
    const stream = new ShellStream(shell);
    stream.emit({ type: 'started', taskId: 'one-off', nodeId: 'node', node: 'w1' });
    shell.attach(stream, undefined);
    return stream;
  }

  /** Returns the error for a request, if any. The program `missing` never exists. */
  #errorFor({ taskId, command, shell }: ExecRequest): SwarmError | undefined {
    if (shell?.resume !== undefined) {
      return new SwarmError('unavailable', 'this shell has ended', { details: { code: 'not_found' } });
    }
    if (command.length === 0 && taskId !== undefined && taskId === this.shellless) {
      return new SwarmError('unavailable', 'this image has no shell', { details: { code: 'no_shell' } });
    }
    return command.join(' ').includes('missing')
      ? new SwarmError('failed_precondition', 'executable file not found in $PATH')
      : undefined;
  }
}

class ShellStream extends FakeStream {
  readonly #shell: Shell;

  constructor(shell: Shell) {
    super();
    this.#shell = shell;
  }

  override send(input: StreamInput): boolean {
    this.#shell.handleInput(input);
    return true;
  }
}

/** A fake shell that echoes input and supports `size`, `flood`, `later` and `exit N`. */
class Shell {
  #line = '';
  #size: { readonly cols: number; readonly rows: number };
  #output = '';
  #typedBytes = 0;
  #client: FakeStream | undefined;

  constructor({ cols = 80, rows = 24 }: ExecRequest) {
    this.#size = { cols, rows };
    this.#print(PROMPT);
  }

  attach(stream: FakeStream, from: { readonly id: string; readonly seen: number } | undefined): void {
    this.#client?.end();
    this.#client = stream;
    if (from !== undefined) {
      const { id, seen } = from;
      const place = { id, from: seen, to: this.#output.length, typed: this.#typedBytes };
      stream.emit({ type: 'shell', place });
    }
    this.#emit(this.#output.slice(from?.seen ?? 0));
  }

  handleInput(input: StreamInput): void {
    if (input.type === 'resize') {
      this.#size = input;
    } else if (input.type === 'hangUp') {
      this.#run('exit 129');
    } else if (input.type === 'stdin') {
      this.#typedBytes += input.data.byteLength;
      for (const letter of Buffer.from(input.data).toString()) {
        this.#type(letter);
      }
    }
  }

  #type(letter: string): void {
    if (letter !== '\r') {
      this.#line += letter;
      this.#print(letter);
      return;
    }
    this.#print('\n');
    this.#run(this.#line);
    this.#line = '';
  }

  #run(command: string): void {
    const [program = '', argument = '0'] = command.trim().split(' ');
    if (program === 'exit') {
      this.#client?.emit({ type: 'exit', exitCode: Number(argument) });
      this.#client?.end();
      this.#client = undefined;
      return;
    }
    if (program === 'size') {
      this.#print(`${String(this.#size.cols)}x${String(this.#size.rows)}\n`);
    } else if (program === 'flood') {
      this.#print(`${'one line of many\n'.repeat(20_000)}done\n`);
    } else if (program === 'later') {
      setTimeout(() => {
        this.#print('it is later\n');
      }, Number(argument));
    } else if (program !== '') {
      this.#print(`sh: ${program}: not found\n`);
    }
    this.#print(PROMPT);
  }

  #print(text: string): void {
    const printed = text.replaceAll('\n', '\r\n');
    this.#output += printed;
    this.#emit(printed);
  }

  #emit(text: string): void {
    if (text !== '') {
      this.#client?.emit({ type: 'output', channel: 'stdout', data: Buffer.from(text) });
    }
  }
}
