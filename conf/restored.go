package conf

import (
	"os"

	"github.com/rldb/rldb/system"
)

// This file keeps names of version 0.1.0 working.

// Disk returns the Files of the file system.
//
// Deprecated: Use [Files] with [os.ReadFile] and [system.ReplaceFile].
func Disk() Files { return Files{Read: os.ReadFile, Replace: system.ReplaceFile} }
