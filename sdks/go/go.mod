module charter.example/charter

go 1.19
