-- Read rules. Through a server, holders see only their own rows. The owner and the role
-- auditor see all of them, and so do the ledger's admins and producers.

READ RULE ON holding FOR PUBLIC WHERE holder = @caller;
READ RULE ON aergo_fee FOR PUBLIC WHERE holder = @caller;
READ RULE ON allowance FOR PUBLIC WHERE owner = @caller;
READ RULE ON resting FOR PUBLIC WHERE holder = @caller;
READ RULE ON stake FOR PUBLIC WHERE holder = @caller;
READ RULE ON sponsor FOR PUBLIC WHERE account = @caller;
READ RULE ON sent FOR PUBLIC WHERE sender = @caller;
READ RULE ON settled FOR PUBLIC WHERE id IN (SELECT id FROM sent WHERE sender = @caller);
CREATE INDEX sent_sender ON sent(sender);

READ RULE ON holding FOR ROLE (auditor);
READ RULE ON aergo_fee FOR ROLE (auditor);
READ RULE ON allowance FOR ROLE (auditor);
READ RULE ON resting FOR ROLE (auditor);
READ RULE ON stake FOR ROLE (auditor);
READ RULE ON sponsor FOR ROLE (auditor);
READ RULE ON sent FOR ROLE (auditor);
READ RULE ON settled FOR ROLE (auditor);
READ RULE ON received FOR ROLE (auditor);

-- Actions read with the rights of the contract, so these two check who asks.
CREATE ACTION balance(:holder TEXT) PUBLIC READONLY RETURNS (amount INTEGER) AS
BEGIN
  IF NOT coalesce(@caller <> '' AND substr(:holder || '/', 1, length(@caller) + 1) = @caller || '/', FALSE) THEN
    CALL is_auditor();
  END IF;
  LET :amount = CALL any_balance(:holder);
  RETURN :amount;
END;

CREATE ACTION allowed(:owner TEXT, :spender TEXT) PUBLIC READONLY RETURNS (amount INTEGER) AS
BEGIN
  IF NOT coalesce(@caller IN (:owner, :spender), FALSE) THEN
    CALL is_auditor();
  END IF;
  LET :amount = CALL any_allowance(:owner, :spender);
  RETURN :amount;
END;

-- Fails for all other callers.
CREATE ACTION is_auditor() ROLE (auditor) READONLY RETURNS (yes BOOLEAN) AS
BEGIN
  RETURN TRUE;
END;
