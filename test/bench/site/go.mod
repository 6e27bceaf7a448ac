module tutti/test/bench/site

go 1.24.0
