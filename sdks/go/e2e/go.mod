// The tests are a module of their own, so that the SDK does not require their database drivers.
module charter.example/charter/e2e

go 1.19

require (
	charter.example/charter v0.7.0
	github.com/go-sql-driver/mysql v1.5.0
	github.com/lib/pq v1.10.7
	github.com/mattn/go-sqlite3 v1.14.16
)

replace charter.example/charter => ../
