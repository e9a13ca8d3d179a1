CREATE DATABASE IF NOT EXISTS `hard`; USE `hard`; 
SET FOREIGN_KEY_CHECKS=0;
SET UNIQUE_CHECKS=0;
DROP TABLE IF EXISTS `customer`;
CREATE TABLE `customer` (
  `id` int NOT NULL AUTO_INCREMENT,
  `name` varchar(80) NOT NULL,
  `zip` varchar(10),
  `vip` tinyint(1) DEFAULT '0',
  `note` text,
  `born` date,
  PRIMARY KEY (`id`),
  UNIQUE KEY `name` (`name`)
) ENGINE=InnoDB AUTO_INCREMENT=4 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_bin;
INSERT INTO `customer` (`id`,`name`,`zip`,`vip`,`note`,`born`) VALUES (1,'Abt, Anna','01234',1,'two\nlines \"q\" \\ x','1980-01-02'), (2,'Bob','99999',0,'',NULL), (3,'ZoÃ«',NULL,0,NULL,NULL);
DROP TABLE IF EXISTS `empty_one`;
CREATE TABLE `empty_one` (
  `id` int NOT NULL,
  `x` text,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_bin;
DROP TABLE IF EXISTS `odd name`;
CREATE TABLE `odd name` (
  `key` bigint unsigned NOT NULL,
  `vb` varbinary(9),
  `g` int GENERATED ALWAYS AS (length(`vb`)) STORED,
  `s` set('a','b'),
  `y` year,
  `f` float,
  `t` varchar(99) COMMENT 'it''s; ok',
  `neg` decimal(8,3),
  PRIMARY KEY (`key`),
  KEY `p` (`t`(5)),
  KEY `y` (`y`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_bin;
INSERT INTO `odd name` (`key`,`vb`,`s`,`y`,`f`,`t`,`neg`) VALUES (1,0x,NULL,NULL,-3,'NULL',NULL), (18446744073709551615,0x00ff,'a,b','2020',1.1,'a\'b\tc\rd\Ze%_\\%;',-0.500);
DROP TABLE IF EXISTS `orders`;
CREATE TABLE `orders` (
  `customer` int NOT NULL,
  `line` int NOT NULL,
  `amount` decimal(10,2) NOT NULL,
  `at` datetime,
  `state` enum('open','paid'),
  `meta` json,
  `pic` blob,
  `w` double,
  PRIMARY KEY (`customer`,`line`),
  CONSTRAINT `orders_ibfk_1` FOREIGN KEY (`customer`) REFERENCES `customer` (`id`),
  CONSTRAINT `orders_chk_1nvukiq0` CHECK ((`amount` >= 0))
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_bin;
INSERT INTO `orders` (`customer`,`line`,`amount`,`at`,`state`,`meta`,`pic`,`w`) VALUES (1,1,12.50,'2026-01-02 10:00:00','open','{\"a\":1}','\0ÿ',1.5e-07), (1,2,0.99,NULL,'paid',NULL,NULL,2.25), (2,1,120.00,NULL,NULL,NULL,'',NULL);
create view big as select * from orders where amount>10;
create trigger tr before insert on customer for each row insert into empty_one values(1,'x');
delimiter END_PROCEDURE
create procedure p() begin
insert into empty_one values(7,'x');
insert into empty_one values(8,'y');
end;
END_PROCEDURE
delimiter ;
