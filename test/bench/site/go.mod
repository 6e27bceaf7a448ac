module tutti/test/bench/site

go 1.23.0
