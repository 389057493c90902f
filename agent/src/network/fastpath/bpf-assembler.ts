/** A minimal eBPF assembler (RFC 9669). The programs are small, and hosts have no compiler for them. */
import { SwarmError } from '@skep/kernel';

/** r0 holds results, r1 to r5 hold arguments, r6 to r9 are callee-saved, and r10 is the frame pointer. */
export type Register = 'r0' | 'r1' | 'r2' | 'r3' | 'r4' | 'r5' | 'r6' | 'r7' | 'r8' | 'r9' | 'r10';

export interface Instruction {
  readonly code: number;
  readonly to?: Register;
  readonly from?: Register | number;
  readonly offset?: number;
  readonly value?: number;
  /** The label that a jump targets. */
  readonly target?: string;
  /** Upper half of a 64-bit immediate, which takes a second instruction slot. */
  readonly upper?: number;
}

/** A string is a label for the next instruction. */
export type Line = Instruction | string;

const INSTRUCTION_BYTES = 8;
const SIZE = { 1: 0x10, 2: 0x08, 4: 0x00, 8: 0x18 } as const;
const JUMP = { '==': 0x10, '>': 0x20, '!=': 0x50, '<=': 0xb0 } as const;
const MAP_DESCRIPTOR = 1;
const MAP_VALUE = 2;

export type Size = keyof typeof SIZE;

/** `to = from`, where `from` is a register or a signed 32-bit immediate. */
export function set(to: Register, from: Register | number): Instruction {
  return typeof from === 'number' ? { code: 0xb7, to, value: from } : { code: 0xbf, to, from };
}

export function add(to: Register, value: number): Instruction {
  return { code: 0x07, to, value };
}

export function subtract(to: Register, from: Register): Instruction {
  return { code: 0x1f, to, from };
}

export function and(to: Register, value: number): Instruction {
  return { code: 0x57, to, value };
}

/** Operates on the lower 32 bits and clears the upper ones. */
export function or32(to: Register, value: number): Instruction {
  return { code: 0x44, to, value };
}

export function load(size: Size, to: Register, from: Register, offset: number): Instruction {
  return { code: 0x61 | SIZE[size], to, from, offset };
}

export function store(size: Size, to: Register, offset: number, from: Register | number): Instruction {
  return typeof from === 'number'
    ? { code: 0x62 | SIZE[size], to, offset, value: from }
    : { code: 0x63 | SIZE[size], to, offset, from };
}

/** Compares unsigned values. */
export function jumpIf(
  left: Register,
  comparison: keyof typeof JUMP,
  right: Register | number,
  target: string,
): Instruction {
  return typeof right === 'number'
    ? { code: 0x05 | JUMP[comparison], to: left, value: right, target }
    : { code: 0x0d | JUMP[comparison], to: left, from: right, target };
}

export function jump(target: string): Instruction {
  return { code: 0x05, target };
}

/** Calls a helper by its number in linux/bpf.h. Clobbers r1 to r5. */
export function call(helper: number): Instruction {
  return { code: 0x85, value: helper };
}

export function exit(): Instruction {
  return { code: 0x95 };
}

/** Loads the map that is open as `fd`. */
export function loadMap(to: Register, fd: number): Instruction {
  return { code: 0x18, to, from: MAP_DESCRIPTOR, value: fd, upper: 0 };
}

/** Loads the address of an array map's first element. */
export function loadArray(to: Register, fd: number): Instruction {
  return { code: 0x18, to, from: MAP_VALUE, value: fd, upper: 0 };
}

/** Assembles a program. @throws SwarmError `internal` for an undefined label. */
export function assemble(lines: readonly Line[]): Buffer {
  const labels = new Map<string, number>();
  let length = 0;
  for (const line of lines) {
    if (typeof line === 'string') {
      labels.set(line, length);
    } else {
      length += line.upper === undefined ? 1 : 2;
    }
  }
  const parts: Buffer[] = [];
  for (const line of lines) {
    if (typeof line !== 'string') {
      parts.push(...encode(line, parts.length + 1, labels));
    }
  }
  return Buffer.concat(parts);
}

function encode(line: Instruction, next: number, labels: ReadonlyMap<string, number>): Buffer[] {
  const bytes = Buffer.alloc(INSTRUCTION_BYTES);
  bytes.writeUInt8(line.code, 0);
  bytes.writeUInt8(numberOf(line.to) | (numberOf(line.from) << 4), 1);
  bytes.writeInt16LE(
    line.target === undefined ? (line.offset ?? 0) : resolveLabel(line.target, labels) - next,
    2,
  );
  bytes.writeInt32LE((line.value ?? 0) | 0, 4);
  if (line.upper === undefined) {
    return [bytes];
  }
  const rest = Buffer.alloc(INSTRUCTION_BYTES);
  rest.writeInt32LE(line.upper | 0, 4);
  return [bytes, rest];
}

function numberOf(register: Register | number | undefined): number {
  return typeof register === 'string' ? Number(register.slice(1)) : (register ?? 0);
}

function resolveLabel(target: string, labels: ReadonlyMap<string, number>): number {
  const offset = labels.get(target);
  if (offset === undefined) {
    throw new SwarmError('internal', `an eBPF program jumps to the undefined label ${target}`);
  }
  return offset;
}
