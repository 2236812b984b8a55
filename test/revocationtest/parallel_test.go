package revocationtest

import _ "github.com/doorward/doorward/internal/testtransport"
