import {
  isLabel,
  type Instruction,
  type Label,
  type Operand,
  type Output,
  type Register,
  type SystemCall,
  type Target,
} from './assembler.ts';

/** rax, rsp, rbx, rbp, r8, r9 and r12 to r15. */
const REGISTERS: Readonly<Record<Register, number>> = {
  result: 0,
  stack: 4,
  r0: 3,
  r1: 5,
  r2: 8,
  r3: 9,
  r4: 12,
  r5: 13,
  r6: 14,
  r7: 15,
};
/** rdi, rsi, rdx, r10. */
const ARGUMENTS = [7, 6, 2, 10];
/** rcx. */
const SCRATCH = 1;

const SYSTEM_CALLS: Readonly<Record<SystemCall, number>> = {
  clone: 56,
  execve: 59,
  exit_group: 231,
  getpid: 39,
  ioctl: 16,
  kill: 62,
  rt_sigprocmask: 14,
  rt_sigtimedwait: 128,
  setpgid: 109,
  wait4: 61,
  write: 1,
};

const OPCODES = {
  add: [0x01],
  subtract: [0x29],
  compare: [0x39],
  load: [0x8b],
  loadByte: [0x0f, 0xb6],
  store: [0x89],
  storeByte: [0x88],
  constant: [0xc7],
  address: [0x8d],
} as const;
const CONDITIONS = { '==': 0x84, '!=': 0x85, '<': 0x8c } as const;

/** The REX.W prefix, with the high bits of two register numbers. */
function prefix(register: number, other: number): number {
  return 0x48 | ((register >> 3) << 2) | (other >> 3);
}

function betweenRegisters(output: Output, opcode: readonly number[], to: number, from: number): void {
  output.bytes(prefix(from, to), ...opcode, 0xc0 | ((from & 7) << 3) | (to & 7));
}

/** Displacements count from the end of the instruction. */
function displacement(output: Output, label: Label): void {
  output.word(output.distanceTo(label) - 4);
}

function set(output: Output, to: number, value: Operand): void {
  if (typeof value === 'number') {
    betweenRegisters(output, OPCODES.constant, to, 0);
    output.word(value);
  } else if (isLabel(value)) {
    output.bytes(prefix(to, 0), ...OPCODES.address, ((to & 7) << 3) | 5); // lea to, [rip + displacement]
    displacement(output, value);
  } else {
    betweenRegisters(output, OPCODES.store, to, REGISTERS[value]);
  }
}

function encode(instruction: Instruction, output: Output): void {
  switch (instruction[0]) {
    case 'set':
      set(output, REGISTERS[instruction[1]], instruction[2]);
      break;
    case 'add':
    case 'subtract':
      set(output, SCRATCH, instruction[2]);
      betweenRegisters(output, OPCODES[instruction[0]], REGISTERS[instruction[1]], SCRATCH);
      break;
    case 'load':
    case 'loadByte':
    case 'store':
    case 'storeByte': {
      const [access, name, [baseName, offset]] = instruction;
      const [register, base] = [REGISTERS[name], REGISTERS[baseName]];
      // The form with a SIB byte works for every base register.
      output.bytes(
        prefix(register, base),
        ...OPCODES[access],
        0x84 | ((register & 7) << 3),
        0x20 | (base & 7),
      );
      output.word(offset);
      break;
    }
    case 'jump':
      output.bytes(0xe9);
      displacement(output, instruction[1]);
      break;
    case 'if': {
      const [, register, condition, value, label] = instruction;
      set(output, SCRATCH, value);
      betweenRegisters(output, OPCODES.compare, REGISTERS[register], SCRATCH);
      output.bytes(0x0f, CONDITIONS[condition]);
      displacement(output, label);
      break;
    }
    case 'syscall': {
      const [, name, ...values] = instruction;
      ARGUMENTS.forEach((register, index) => set(output, register, values[index] ?? 0));
      set(output, REGISTERS.result, SYSTEM_CALLS[name]);
      output.bytes(0x0f, 0x05);
    }
  }
}

export const AMD64: Target = { machine: 62, encode };
