#include "textflag.h"

// func Load(all []Lines)
TEXT ·Load(SB), NOSPLIT, $0-24
	MOVD all_base+0(FP), R0
	MOVD all_len+8(FP), R1

next:
	CBZ  R1, done
	SUB  $1, R1
	MOVD 0(R0), R2 // first
	MOVD 8(R0), R3 // bytes
	ADD  $16, R0
	ADD  R2, R3
	AND  $-64, R2

line:
	CMP  R3, R2
	BHS  next
	PRFM (R2), PLDL1KEEP
	ADD  $64, R2
	B    line

done:
	RET

// func ForWriting(all []Lines)
TEXT ·ForWriting(SB), NOSPLIT, $0-24
	MOVD all_base+0(FP), R0
	MOVD all_len+8(FP), R1

next:
	CBZ  R1, done
	SUB  $1, R1
	MOVD 0(R0), R2 // first
	MOVD 8(R0), R3 // bytes
	ADD  $16, R0
	ADD  R2, R3
	AND  $-64, R2

line:
	CMP  R3, R2
	BHS  next
	PRFM (R2), PSTL1KEEP
	ADD  $64, R2
	B    line

done:
	RET
