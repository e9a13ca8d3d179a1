CREATE DATABASE IF NOT EXISTS `shop`; USE `shop`; 
SET FOREIGN_KEY_CHECKS=0;
SET UNIQUE_CHECKS=0;
DROP TABLE IF EXISTS `customer`;
CREATE TABLE `customer` (
  `id` int NOT NULL AUTO_INCREMENT,
  `name` varchar(80) NOT NULL,
  `vip` tinyint(1) DEFAULT '0',
  PRIMARY KEY (`id`),
  UNIQUE KEY `name` (`name`)
) ENGINE=InnoDB AUTO_INCREMENT=3 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_bin;
INSERT INTO `customer` (`id`,`name`,`vip`) VALUES (1,'Anna',1), (2,'Bob',0);
DROP TABLE IF EXISTS `invoice`;
CREATE TABLE `invoice` (
  `id` int NOT NULL,
  `customer` int NOT NULL,
  `amount` decimal(10,2) NOT NULL,
  `due` date,
  PRIMARY KEY (`id`),
  KEY `customer` (`customer`),
  CONSTRAINT `invoice_ibfk_1` FOREIGN KEY (`customer`) REFERENCES `customer` (`id`),
  CONSTRAINT `invoice_chk_2ktdeeh2` CHECK ((`amount` > 0))
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_bin;
INSERT INTO `invoice` (`id`,`customer`,`amount`,`due`) VALUES (1,1,12.50,'2026-01-31'), (2,2,120.00,NULL);
