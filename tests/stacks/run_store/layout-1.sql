--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: suil; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA suil;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: audit; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.audit (
    id text NOT NULL,
    at bigint NOT NULL,
    action text NOT NULL,
    who text NOT NULL,
    repo text NOT NULL,
    stack text NOT NULL,
    run text,
    reason text NOT NULL
);


--
-- Name: checks; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.checks (
    run text NOT NULL,
    stack text NOT NULL,
    name text NOT NULL,
    state text NOT NULL,
    summary text NOT NULL,
    details text NOT NULL,
    url text,
    who text NOT NULL,
    at bigint NOT NULL
);


--
-- Name: drift; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.drift (
    repo text NOT NULL,
    stack text NOT NULL,
    id text NOT NULL,
    state text NOT NULL,
    summary text NOT NULL,
    addresses text NOT NULL,
    error text,
    revision text,
    run text,
    at bigint NOT NULL,
    since bigint NOT NULL
);


--
-- Name: drift_history; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.drift_history (
    id text NOT NULL,
    repo text NOT NULL,
    stack text NOT NULL,
    state text NOT NULL,
    summary text NOT NULL,
    addresses text NOT NULL,
    error text,
    revision text,
    run text,
    at bigint NOT NULL,
    since bigint NOT NULL
);


--
-- Name: layout; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.layout (
    version bigint NOT NULL
);


--
-- Name: locks; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.locks (
    repo text NOT NULL,
    stack text NOT NULL,
    run text NOT NULL,
    who text NOT NULL,
    host text NOT NULL,
    login text NOT NULL,
    pid bigint NOT NULL,
    start text NOT NULL,
    taken bigint NOT NULL,
    reason text NOT NULL
);


--
-- Name: outcomes; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.outcomes (
    run text NOT NULL,
    stack text NOT NULL,
    phase text NOT NULL,
    summary text NOT NULL,
    addresses text NOT NULL,
    digest text,
    file text,
    error text,
    unknown text NOT NULL,
    started bigint NOT NULL,
    ended bigint NOT NULL
);


--
-- Name: plan_texts; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.plan_texts (
    run text NOT NULL,
    stack text NOT NULL,
    phase text NOT NULL,
    words text NOT NULL,
    at bigint NOT NULL
);


--
-- Name: run_stacks; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.run_stacks (
    run text NOT NULL,
    stack text NOT NULL,
    wave bigint NOT NULL,
    reasons text NOT NULL,
    via text NOT NULL,
    environment text,
    state text NOT NULL,
    blocked_by text,
    started bigint,
    ended bigint
);


--
-- Name: runs; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.runs (
    id text NOT NULL,
    repo text NOT NULL,
    began_by text NOT NULL,
    mode text NOT NULL,
    state text NOT NULL,
    revision text,
    tree text,
    who text NOT NULL,
    reason text NOT NULL,
    host text NOT NULL,
    login text NOT NULL,
    pid bigint NOT NULL,
    start text NOT NULL,
    successor text,
    started bigint NOT NULL,
    ended bigint,
    change_request text,
    stack_set text NOT NULL
);


--
-- Name: stacks; Type: TABLE; Schema: suil; Owner: -
--

CREATE TABLE suil.stacks (
    repo text NOT NULL,
    stack text NOT NULL,
    id text NOT NULL,
    backend text,
    state text,
    revision text,
    first_seen bigint NOT NULL,
    last_seen bigint NOT NULL,
    removed bigint
);


--
-- Data for Name: audit; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.audit (id, at, action, who, repo, stack, run, reason) FROM stdin;
01a29acf-5825-756a-9c1e-2f8dbf43439c	1797893609509	take	someone@vm	stacks	stacks/network:dev	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-5825-756a-9c1e-2f8e608d1ce7	1797893609509	take	someone@vm	stacks	stacks/network:prod	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-5825-756a-9c1e-2f8ff79dee63	1797893609509	take	someone@vm	stacks	stacks/web:dev	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-5825-756a-9c1e-2f903b9b3d2f	1797893609509	take	someone@vm	stacks	stacks/web:prod	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-5842-76f4-95fc-802e94049994	1797893609538	apply	someone@vm	stacks	stacks/network:dev	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-5845-7572-8f92-e3a7f6e78286	1797893609541	apply	someone@vm	stacks	stacks/network:prod	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-58b5-7596-b200-86f93a6e4ee5	1797893609653	apply	someone@vm	stacks	stacks/web:dev	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-58e6-72de-956b-52bc435d61d7	1797893609702	apply	someone@vm	stacks	stacks/web:prod	01a29acf-580a-7351-85bf-adbca8b10b05	
01a29acf-593d-7574-82da-069bd82ddf44	1797893609788	release	someone@vm	stacks	stacks/network:dev	01a29acf-580a-7351-85bf-adbca8b10b05	the run ended
01a29acf-593d-7574-82da-069ce3c141d2	1797893609788	release	someone@vm	stacks	stacks/network:prod	01a29acf-580a-7351-85bf-adbca8b10b05	the run ended
01a29acf-593d-7574-82da-069dcd6b30ce	1797893609788	release	someone@vm	stacks	stacks/web:dev	01a29acf-580a-7351-85bf-adbca8b10b05	the run ended
01a29acf-593d-7574-82da-069e6b777922	1797893609788	release	someone@vm	stacks	stacks/web:prod	01a29acf-580a-7351-85bf-adbca8b10b05	the run ended
\.


--
-- Data for Name: checks; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.checks (run, stack, name, state, summary, details, url, who, at) FROM stdin;
\.


--
-- Data for Name: drift; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.drift (repo, stack, id, state, summary, addresses, error, revision, run, at, since) FROM stdin;
stacks	stacks/network:dev	01a29acf-5b65-753c-a715-88f78d5ffe5e	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610341	1797893610341
stacks	stacks/network:prod	01a29acf-5b8c-776c-b72d-bbdbfd2812b6	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610380	1797893610380
stacks	stacks/web:dev	01a29acf-5b6a-767b-b9dc-45d53c6115d7	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610346	1797893610346
stacks	stacks/web:prod	01a29acf-5b90-7416-874c-0de7a798e5bb	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610384	1797893610384
\.


--
-- Data for Name: drift_history; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.drift_history (id, repo, stack, state, summary, addresses, error, revision, run, at, since) FROM stdin;
01a29acf-5b65-753c-a715-88f78d5ffe5e	stacks	stacks/network:dev	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610341	1797893610341
01a29acf-5b6a-767b-b9dc-45d53c6115d7	stacks	stacks/web:dev	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610346	1797893610346
01a29acf-5b8c-776c-b72d-bbdbfd2812b6	stacks	stacks/network:prod	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610380	1797893610380
01a29acf-5b90-7416-874c-0de7a798e5bb	stacks	stacks/web:prod	clean	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	\N	1797893610384	1797893610384
\.


--
-- Data for Name: layout; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.layout (version) FROM stdin;
1
\.


--
-- Data for Name: locks; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.locks (repo, stack, run, who, host, login, pid, start, taken, reason) FROM stdin;
\.


--
-- Data for Name: outcomes; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.outcomes (run, stack, phase, summary, addresses, digest, file, error, unknown, started, ended) FROM stdin;
01a29acf-5481-750c-9c19-e594190368b3	stacks/network:prod	plan	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	548d4597483ab190d3313e70c8dcdc18bfd3b1f095fad79c8f3c8d2785f935e8	.suil/plans/stackorder-plan-stacks-network-prod-7e485c5e-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893608595	1797893608937
01a29acf-5481-750c-9c19-e594190368b3	stacks/network:dev	plan	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	bb0a3c18ddfb11b024d28d29e7cc1c132af3b0f206b0d3e8b4fdec9960a0f698	.suil/plans/stackorder-plan-stacks-network-dev-732fd2c4-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893608595	1797893608989
01a29acf-5481-750c-9c19-e594190368b3	stacks/web:prod	plan	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	03482181cda636e6a06591e2efbd671845a9788227fcb64caff55ab6dfa0dc40	.suil/plans/stackorder-plan-stacks-web-prod-fe6c6f05-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893608949	1797893609309
01a29acf-5481-750c-9c19-e594190368b3	stacks/web:dev	plan	{"adds":1,"changes":0,"destroys":1,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":["terraform_data.server[\\"www\\"]"],"changes":[],"destroys":["terraform_data.server[\\"site\\"]"],"replaces":[],"imports":[],"moves":[]}	3dfd88e5b4d2f5fca21f73ee96066577faa71fe47cdf5fee8ff9a6fd048d0ae3	.suil/plans/stackorder-plan-stacks-web-dev-359a9f62-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893609005	1797893609430
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:dev	plan	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	bb0a3c18ddfb11b024d28d29e7cc1c132af3b0f206b0d3e8b4fdec9960a0f698	.suil/plans/stackorder-plan-stacks-network-dev-732fd2c4-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893609513	1797893609513
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:prod	plan	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	548d4597483ab190d3313e70c8dcdc18bfd3b1f095fad79c8f3c8d2785f935e8	.suil/plans/stackorder-plan-stacks-network-prod-7e485c5e-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893609517	1797893609517
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:dev	plan	{"adds":1,"changes":0,"destroys":1,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":["terraform_data.server[\\"www\\"]"],"changes":[],"destroys":["terraform_data.server[\\"site\\"]"],"replaces":[],"imports":[],"moves":[]}	3dfd88e5b4d2f5fca21f73ee96066577faa71fe47cdf5fee8ff9a6fd048d0ae3	.suil/plans/stackorder-plan-stacks-web-dev-359a9f62-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893609521	1797893609521
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:prod	plan	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	03482181cda636e6a06591e2efbd671845a9788227fcb64caff55ab6dfa0dc40	.suil/plans/stackorder-plan-stacks-web-prod-fe6c6f05-34734ab648f2eb2b156d51503ce542bd8cf8bbc2.tfplan	\N	[]	1797893609525	1797893609525
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:dev	apply	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	\N	\N	[]	1797893609533	1797893609639
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:prod	apply	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	\N	\N	[]	1797893609533	1797893609689
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:dev	apply	{"adds":1,"changes":0,"destroys":1,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":["terraform_data.server[\\"www\\"]"],"changes":[],"destroys":["terraform_data.server[\\"site\\"]"],"replaces":[],"imports":[],"moves":[]}	\N	\N	\N	[]	1797893609651	1797893609748
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:prod	apply	{"adds":0,"changes":0,"destroys":0,"replaces":0,"imports":0,"moves":0,"output_changes":0}	{"adds":[],"changes":[],"destroys":[],"replaces":[],"imports":[],"moves":[]}	\N	\N	\N	[]	1797893609698	1797893609785
\.


--
-- Data for Name: plan_texts; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.plan_texts (run, stack, phase, words, at) FROM stdin;
01a29acf-5481-750c-9c19-e594190368b3	stacks/network:prod	plan	terraform_data.network: Refreshing state... [id=63bc0c6d-ed53-3a3f-f8e4-20eb3ffde40c]\n\nNo changes. Your infrastructure matches the configuration.\n\nTerraform has compared your real infrastructure against your configuration\nand found no differences, so no changes are needed.	1797893608937
01a29acf-5481-750c-9c19-e594190368b3	stacks/network:dev	plan	terraform_data.network: Refreshing state... [id=0a2710b6-9e57-1f5a-0f03-e2633091d40c]\n\nNo changes. Your infrastructure matches the configuration.\n\nTerraform has compared your real infrastructure against your configuration\nand found no differences, so no changes are needed.	1797893608989
01a29acf-5481-750c-9c19-e594190368b3	stacks/web:prod	plan	data.terraform_remote_state.network: Reading...\ndata.terraform_remote_state.network: Read complete after 0s\nterraform_data.server["api"]: Refreshing state... [id=85160c74-1f58-f4ae-b1b8-b3e139fb0cf6]\nterraform_data.server["www"]: Refreshing state... [id=b7131141-1b5d-9c31-4110-64fd24ab4069]\n\nNo changes. Your infrastructure matches the configuration.\n\nTerraform has compared your real infrastructure against your configuration\nand found no differences, so no changes are needed.	1797893609309
01a29acf-5481-750c-9c19-e594190368b3	stacks/web:dev	plan	data.terraform_remote_state.network: Reading...\ndata.terraform_remote_state.network: Read complete after 0s\nterraform_data.server["site"]: Refreshing state... [id=cc89ff09-98bc-fac2-9b24-864e7bf777ac]\n\nTerraform used the selected providers to generate the following execution\nplan. Resource actions are indicated with the following symbols:\n  + create\n  - destroy\n\nTerraform will perform the following actions:\n\n  # terraform_data.server["site"] will be destroyed\n  # (because key ["site"] is not in for_each map)\n  - resource "terraform_data" "server" {\n      - id     = "cc89ff09-98bc-fac2-9b24-864e7bf777ac" -> null\n      - input  = {\n          - name    = "www.dev.example.com"\n          - network = "10.2.0.0/16"\n        } -> null\n      - output = {\n          - name    = "www.dev.example.com"\n          - network = "10.2.0.0/16"\n        } -> null\n    }\n\n  # terraform_data.server["www"] will be created\n  + resource "terraform_data" "server" {\n      + id     = (known after apply)\n      + input  = {\n          + name    = "www.dev.example.com"\n          + network = "10.2.0.0/16"\n        }\n      + output = (known after apply)\n    }\n\nPlan: 1 to add, 0 to change, 1 to destroy.	1797893609430
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:dev	plan	terraform_data.network: Refreshing state... [id=0a2710b6-9e57-1f5a-0f03-e2633091d40c]\n\nNo changes. Your infrastructure matches the configuration.\n\nTerraform has compared your real infrastructure against your configuration\nand found no differences, so no changes are needed.	1797893609513
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:prod	plan	terraform_data.network: Refreshing state... [id=63bc0c6d-ed53-3a3f-f8e4-20eb3ffde40c]\n\nNo changes. Your infrastructure matches the configuration.\n\nTerraform has compared your real infrastructure against your configuration\nand found no differences, so no changes are needed.	1797893609517
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:dev	plan	data.terraform_remote_state.network: Reading...\ndata.terraform_remote_state.network: Read complete after 0s\nterraform_data.server["site"]: Refreshing state... [id=cc89ff09-98bc-fac2-9b24-864e7bf777ac]\n\nTerraform used the selected providers to generate the following execution\nplan. Resource actions are indicated with the following symbols:\n  + create\n  - destroy\n\nTerraform will perform the following actions:\n\n  # terraform_data.server["site"] will be destroyed\n  # (because key ["site"] is not in for_each map)\n  - resource "terraform_data" "server" {\n      - id     = "cc89ff09-98bc-fac2-9b24-864e7bf777ac" -> null\n      - input  = {\n          - name    = "www.dev.example.com"\n          - network = "10.2.0.0/16"\n        } -> null\n      - output = {\n          - name    = "www.dev.example.com"\n          - network = "10.2.0.0/16"\n        } -> null\n    }\n\n  # terraform_data.server["www"] will be created\n  + resource "terraform_data" "server" {\n      + id     = (known after apply)\n      + input  = {\n          + name    = "www.dev.example.com"\n          + network = "10.2.0.0/16"\n        }\n      + output = (known after apply)\n    }\n\nPlan: 1 to add, 0 to change, 1 to destroy.	1797893609521
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:prod	plan	data.terraform_remote_state.network: Reading...\ndata.terraform_remote_state.network: Read complete after 0s\nterraform_data.server["api"]: Refreshing state... [id=85160c74-1f58-f4ae-b1b8-b3e139fb0cf6]\nterraform_data.server["www"]: Refreshing state... [id=b7131141-1b5d-9c31-4110-64fd24ab4069]\n\nNo changes. Your infrastructure matches the configuration.\n\nTerraform has compared your real infrastructure against your configuration\nand found no differences, so no changes are needed.	1797893609525
\.


--
-- Data for Name: run_stacks; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.run_stacks (run, stack, wave, reasons, via, environment, state, blocked_by, started, ended) FROM stdin;
01a29acf-5481-750c-9c19-e594190368b3	stacks/network:prod	0	["requested"]	[]	prod	planned	\N	1797893608595	1797893608937
01a29acf-5481-750c-9c19-e594190368b3	stacks/network:dev	0	["requested"]	[]	dev	planned	\N	1797893608595	1797893608989
01a29acf-5481-750c-9c19-e594190368b3	stacks/web:prod	1	["requested"]	[]	prod	planned	\N	1797893608949	1797893609309
01a29acf-5481-750c-9c19-e594190368b3	stacks/web:dev	1	["requested"]	[]	dev	planned	\N	1797893609005	1797893609430
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:dev	0	["requested"]	[]	dev	applied	\N	1797893609538	1797893609639
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/network:prod	0	["requested"]	[]	prod	applied	\N	1797893609541	1797893609689
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:dev	1	["requested"]	[]	dev	applied	\N	1797893609653	1797893609748
01a29acf-580a-7351-85bf-adbca8b10b05	stacks/web:prod	1	["requested"]	[]	prod	applied	\N	1797893609702	1797893609785
\.


--
-- Data for Name: runs; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.runs (id, repo, began_by, mode, state, revision, tree, who, reason, host, login, pid, start, successor, started, ended, change_request, stack_set) FROM stdin;
01a29acf-5481-750c-9c19-e594190368b3	stacks	manual	plan	planned	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	d2f44512c21f8727a4d3fb5b1e5de951179d8d804a2ca08a21996f3b5f5298f1	someone@vm		vm	someone	19083	fe014ddcec34/4026531836/90588	\N	1797893608577	1797893609432	\N	78f6c854ca7a16a1b0eae8f44b68a656636c37b286989df9f342d5e08fdf9247
01a29acf-580a-7351-85bf-adbca8b10b05	stacks	manual	apply	applied	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	d2f44512c21f8727a4d3fb5b1e5de951179d8d804a2ca08a21996f3b5f5298f1	someone@vm		vm	someone	19155	fe014ddcec34/4026531836/90694	\N	1797893609482	1797893609788	\N	78f6c854ca7a16a1b0eae8f44b68a656636c37b286989df9f342d5e08fdf9247
\.


--
-- Data for Name: stacks; Type: TABLE DATA; Schema: suil; Owner: -
--

COPY suil.stacks (repo, stack, id, backend, state, revision, first_seen, last_seen, removed) FROM stdin;
stacks	stacks/network:dev	01a29acf-5473-7085-b4b8-c2cc632ccc8b	local	local://state/network-dev.tfstate	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	1797893608563	1797893609813	\N
stacks	stacks/network:prod	01a29acf-5473-7085-b4b8-c2cd075f49f1	local	local://state/network-prod.tfstate	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	1797893608563	1797893609813	\N
stacks	stacks/web:dev	01a29acf-5473-7085-b4b8-c2cec3100870	local	local://state/web-dev.tfstate	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	1797893608563	1797893609813	\N
stacks	stacks/web:prod	01a29acf-5473-7085-b4b8-c2cf68ec0bc8	local	local://state/web-prod.tfstate	34734ab648f2eb2b156d51503ce542bd8cf8bbc2	1797893608563	1797893609813	\N
\.


--
-- Name: audit audit_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.audit
    ADD CONSTRAINT audit_pkey PRIMARY KEY (id);


--
-- Name: checks checks_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.checks
    ADD CONSTRAINT checks_pkey PRIMARY KEY (run, stack, name);


--
-- Name: drift_history drift_history_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.drift_history
    ADD CONSTRAINT drift_history_pkey PRIMARY KEY (id);


--
-- Name: drift drift_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.drift
    ADD CONSTRAINT drift_pkey PRIMARY KEY (repo, stack);


--
-- Name: locks locks_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.locks
    ADD CONSTRAINT locks_pkey PRIMARY KEY (repo, stack);


--
-- Name: outcomes outcomes_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.outcomes
    ADD CONSTRAINT outcomes_pkey PRIMARY KEY (run, stack, phase);


--
-- Name: plan_texts plan_texts_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.plan_texts
    ADD CONSTRAINT plan_texts_pkey PRIMARY KEY (run, stack, phase);


--
-- Name: run_stacks run_stacks_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.run_stacks
    ADD CONSTRAINT run_stacks_pkey PRIMARY KEY (run, stack);


--
-- Name: runs runs_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.runs
    ADD CONSTRAINT runs_pkey PRIMARY KEY (id);


--
-- Name: stacks stacks_pkey; Type: CONSTRAINT; Schema: suil; Owner: -
--

ALTER TABLE ONLY suil.stacks
    ADD CONSTRAINT stacks_pkey PRIMARY KEY (repo, stack);


--
-- Name: audit_of_run; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX audit_of_run ON suil.audit USING btree (run);


--
-- Name: audit_of_stack; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX audit_of_stack ON suil.audit USING btree (stack);


--
-- Name: drift_history_by_age; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX drift_history_by_age ON suil.drift_history USING btree (at);


--
-- Name: drift_history_of_stack; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX drift_history_of_stack ON suil.drift_history USING btree (repo, stack, at);


--
-- Name: locks_of_run; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX locks_of_run ON suil.locks USING btree (run);


--
-- Name: outcomes_of_stack; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX outcomes_of_stack ON suil.outcomes USING btree (stack, phase, ended);


--
-- Name: plan_texts_by_age; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX plan_texts_by_age ON suil.plan_texts USING btree (at);


--
-- Name: run_stacks_of_stack; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX run_stacks_of_stack ON suil.run_stacks USING btree (stack, run);


--
-- Name: runs_of_set; Type: INDEX; Schema: suil; Owner: -
--

CREATE INDEX runs_of_set ON suil.runs USING btree (repo, mode, stack_set);


--
-- PostgreSQL database dump complete
--


