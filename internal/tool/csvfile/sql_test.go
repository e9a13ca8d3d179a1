package csvfile

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

func TestDumpsAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"-- MySQL dump 10.13\n--\n\n/*!40101 SET NAMES utf8 */;\n":             "MySQL",
		"/*M!999999\\- enable the sandbox mode */\n-- MariaDB dump 10.19\n":    "MariaDB",
		"# ------\n# Northwind\n\nDROP DATABASE a;\nCREATE TABLE `t` (a int);": "MySQL",
		"SET NAMES utf8;\nCREATE TABLE t (a int) ENGINE=InnoDB;":               "MySQL",
		"USE [shop]\r\nGO\r\n/****** Object: Table ******/\r\n":                "SQL Server",
		"/* Northwind */\nSET NOCOUNT ON\nGO\n":                                "SQL Server",
		"INSERT [dbo].[t] ([a]) VALUES (N'x')\n":                               "SQL Server",
		"TAPE\x00\x00\x03\x00":                                                 "SQL Server",
		"PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\nCREATE TABLE `t`(a);":   "SQLite database",
		"REM INSERTING into T\nSET DEFINE OFF;\n":                              "Oracle",
		"SET client_encoding = 'UTF8';\nCREATE TABLE t (a int);":               "PostgreSQL",
		"PGDMP\x01\x0e":   "pg_restore",
		"toc.dat\x00\x00": "pg_restore",
		"--\n-- PostgreSQL database cluster dump\n--\n": "pg_dumpall",
		"\x00\x01\x00\x00Standard ACE DB\x00":           "Access",

		"# MySQL hosts\nname,engine\na,InnoDB\n": "", "TAPE,GO\n1,2\n": "", "alter table,n\n1,2\n": "",
	} {
		_, err := open(text, 0)
		refusal := fault.Of(err)
		named := refusal != nil && refusal.Next != "" && strings.Contains(refusal.What+refusal.Next, want)
		if want == "" && err != nil || want != "" && !named {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
