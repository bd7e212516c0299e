#include "textflag.h"

// func Load(all []Lines)
TEXT ·Load(SB), NOSPLIT, $0-24
	MOVQ all_base+0(FP), SI
	MOVQ all_len+8(FP), CX

next:
	SUBQ $1, CX
	JLT  done
	MOVQ 0(SI), AX // first
	MOVQ 8(SI), DX // bytes
	ADDQ $16, SI
	ADDQ AX, DX
	ANDQ $-64, AX

line:
	CMPQ AX, DX
	JCC  next
	PREFETCHT0 (AX)
	ADDQ $64, AX
	JMP  line

done:
	RET

// func ForWriting(all []Lines)
TEXT ·ForWriting(SB), NOSPLIT, $0-24
	MOVQ all_base+0(FP), SI
	MOVQ all_len+8(FP), CX

next:
	SUBQ $1, CX
	JLT  done
	MOVQ 0(SI), AX // first
	MOVQ 8(SI), DX // bytes
	ADDQ $16, SI
	ADDQ AX, DX
	ANDQ $-64, AX

line:
	CMPQ AX, DX
	JCC  next
	BYTE $0x0F; BYTE $0x0D; BYTE $0x08 // PREFETCHW (AX), which the assembler lacks
	ADDQ $64, AX
	JMP  line

done:
	RET
