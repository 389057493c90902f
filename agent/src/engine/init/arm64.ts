import {
  isLabel,
  type Instruction,
  type Operand,
  type Output,
  type Register,
  type SystemCall,
  type Target,
} from './assembler.ts';

const REGISTERS: Readonly<Record<Register, number>> = {
  result: 0,
  stack: 31,
  r0: 19,
  r1: 20,
  r2: 21,
  r3: 22,
  r4: 23,
  r5: 24,
  r6: 25,
  r7: 26,
};
const ARGUMENTS = [0, 1, 2, 3];
const CALL_NUMBER = 8;
const SCRATCH = 9;

const SYSTEM_CALLS: Readonly<Record<SystemCall, number>> = {
  clone: 220,
  execve: 221,
  exit_group: 94,
  getpid: 172,
  ioctl: 29,
  kill: 129,
  rt_sigprocmask: 135,
  rt_sigtimedwait: 137,
  setpgid: 154,
  wait4: 260,
  write: 64,
};

/** Arithmetic uses the extended-register forms, in which register 31 is the stack pointer. */
const OPCODES = {
  add: 0x8b206000,
  subtract: 0xcb206000,
  compare: 0xeb20601f,
  load: 0xf8400000,
  loadByte: 0x38400000,
  store: 0xf8000000,
  storeByte: 0x38000000,
  move: 0x91000000,
  constant: 0xd2800000,
  invertedConstant: 0x92800000,
  address: 0x10000000,
  jump: 0x14000000,
  jumpIf: 0x54000000,
  syscall: 0xd4000001,
} as const;
const CONDITIONS = { '==': 0, '!=': 1, '<': 11 } as const;

/** A distance as the 19-bit word count of `adr` and `b.cond`. */
function nearOffset(distance: number): number {
  return ((distance >> 2) & 0x7ffff) << 5;
}

function set(output: Output, to: number, value: Operand): void {
  if (typeof value === 'number') {
    output.word(
      (value < 0 ? OPCODES.invertedConstant | (~value << 5) : OPCODES.constant | (value << 5)) | to,
    );
  } else if (isLabel(value)) {
    const distance = output.distanceTo(value);
    output.word(OPCODES.address | ((distance & 3) << 29) | nearOffset(distance) | to);
  } else {
    output.word(OPCODES.move | (REGISTERS[value] << 5) | to);
  }
}

function encode(instruction: Instruction, output: Output): void {
  switch (instruction[0]) {
    case 'set':
      set(output, REGISTERS[instruction[1]], instruction[2]);
      break;
    case 'add':
    case 'subtract': {
      const register = REGISTERS[instruction[1]];
      set(output, SCRATCH, instruction[2]);
      output.word(OPCODES[instruction[0]] | (SCRATCH << 16) | (register << 5) | register);
      break;
    }
    case 'load':
    case 'loadByte':
    case 'store':
    case 'storeByte': {
      const [access, register, [base, offset]] = instruction;
      output.word(OPCODES[access] | ((offset & 0x1ff) << 12) | (REGISTERS[base] << 5) | REGISTERS[register]);
      break;
    }
    case 'jump':
      output.word(OPCODES.jump | ((output.distanceTo(instruction[1]) >> 2) & 0x3ffffff));
      break;
    case 'if': {
      const [, register, condition, value, label] = instruction;
      set(output, SCRATCH, value);
      output.word(OPCODES.compare | (SCRATCH << 16) | (REGISTERS[register] << 5));
      output.word(OPCODES.jumpIf | nearOffset(output.distanceTo(label)) | CONDITIONS[condition]);
      break;
    }
    case 'syscall': {
      const [, name, ...values] = instruction;
      ARGUMENTS.forEach((register, index) => set(output, register, values[index] ?? 0));
      set(output, CALL_NUMBER, SYSTEM_CALLS[name]);
      output.word(OPCODES.syscall);
    }
  }
}

export const ARM64: Target = { machine: 183, encode };
