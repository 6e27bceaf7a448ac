module tutti/test/support/distance/wan

go 1.24.0
