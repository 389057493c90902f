/** General registers. They keep their values across system calls. */
type General = 'r0' | 'r1' | 'r2' | 'r3' | 'r4' | 'r5' | 'r6' | 'r7';
/** `result` holds the return value of the last system call, a negative errno on failure. It cannot be an argument. */
export type Register = General | 'result' | 'stack';
export type Label = `.${string}`;
/** A register, a constant of at most 16 bits, or the address of a label. */
export type Operand = Register | number | Label;
export type Condition = '==' | '!=' | '<';
/** The offset is between -256 and 255. */
export type Address = readonly [base: Register, offset: number];
export type Access = 'load' | 'loadByte' | 'store' | 'storeByte';

export type SystemCall =
  | 'clone'
  | 'execve'
  | 'exit_group'
  | 'getpid'
  | 'ioctl'
  | 'kill'
  | 'rt_sigprocmask'
  | 'rt_sigtimedwait'
  | 'setpgid'
  | 'wait4'
  | 'write';

/** A portable instruction on 64-bit values. */
export type Instruction =
  | readonly ['set' | 'add' | 'subtract', Register, Operand]
  | readonly [Access, Register, Address]
  | readonly ['jump', Label]
  | readonly ['if', Register, Condition, Operand, Label]
  | readonly ['syscall', SystemCall, ...Operand[]];

/** A label, an instruction, or read-only data. Data comes last, because instructions may need alignment. */
export type Statement = Label | Instruction | Buffer;

/** Where an encoder writes its machine code. */
export interface Output {
  bytes(...values: number[]): void;
  /** Writes 32 bits, little-endian. */
  word(value: number): void;
  /** The number of bytes from the current position to a label. */
  distanceTo(label: Label): number;
}

export interface Target {
  /** `e_machine` of the ELF header. */
  readonly machine: number;
  /** The length of the code must not depend on the position of a label. */
  readonly encode: (instruction: Instruction, output: Output) => void;
}

export function isLabel(operand: Operand): operand is Label {
  return typeof operand === 'string' && operand.startsWith('.');
}

/** Returns a static ELF executable that starts at the first statement. */
export function assemble(program: readonly Statement[], target: Target): Buffer {
  const positions = new Map<Label, number>();
  const pass = (): Buffer => {
    const code: number[] = [];
    const output: Output = {
      bytes: (...values) => void code.push(...values),
      word: (value) => void code.push(...[0, 8, 16, 24].map((shift) => (value >> shift) & 0xff)),
      distanceTo: (label) => {
        if (!program.includes(label)) {
          throw new Error(`undefined label ${label}`);
        }
        return (positions.get(label) ?? 0) - code.length;
      },
    };
    for (const statement of program) {
      if (typeof statement === 'string') {
        positions.set(statement, code.length);
      } else if (Buffer.isBuffer(statement)) {
        code.push(...statement);
      } else {
        target.encode(statement, output);
      }
    }
    return Buffer.from(code);
  };
  // The first pass only finds the positions of the labels.
  pass();
  const code = pass();
  return Buffer.concat([elfHeaders(target.machine, code.length), code]);
}

const LOAD_ADDRESS = 0x400000;
const FILE_HEADER_BYTES = 64;
const SEGMENT_HEADER_BYTES = 56;
const PAGE_BYTES_MAX = 0x10000;

/** See elf(5). All values fit into the low half of their 64-bit fields. */
function elfHeaders(machine: number, codeBytes: number): Buffer {
  const headers = Buffer.alloc(FILE_HEADER_BYTES + 2 * SEGMENT_HEADER_BYTES);
  headers.write('\x7fELF\x02\x01\x01', 'latin1'); // 64 bits, little-endian, version 1
  headers.writeUInt16LE(2, 16); // e_type: ET_EXEC
  headers.writeUInt16LE(machine, 18);
  headers.writeUInt32LE(1, 20); // e_version
  headers.writeUInt32LE(LOAD_ADDRESS + headers.length, 24); // e_entry
  headers.writeUInt32LE(FILE_HEADER_BYTES, 32); // e_phoff
  headers.writeUInt16LE(FILE_HEADER_BYTES, 52); // e_ehsize
  headers.writeUInt16LE(SEGMENT_HEADER_BYTES, 54); // e_phentsize
  headers.writeUInt16LE(2, 56); // e_phnum

  const text = headers.subarray(FILE_HEADER_BYTES);
  text.writeUInt32LE(1, 0); // PT_LOAD
  text.writeUInt32LE(5, 4); // readable and executable
  text.writeUInt32LE(LOAD_ADDRESS, 16); // p_vaddr
  text.writeUInt32LE(headers.length + codeBytes, 32); // p_filesz
  text.writeUInt32LE(headers.length + codeBytes, 40); // p_memsz
  text.writeUInt32LE(PAGE_BYTES_MAX, 48); // p_align

  const stack = text.subarray(SEGMENT_HEADER_BYTES);
  stack.writeUInt32LE(0x6474e551, 0); // PT_GNU_STACK
  stack.writeUInt32LE(6, 4); // readable and writable
  return headers;
}
