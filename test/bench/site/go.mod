module tutti/test/bench/site

go 1.25.0
