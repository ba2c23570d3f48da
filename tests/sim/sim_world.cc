#include "tests/sim/sim_world.h"

#include <array>
#include <vector>

namespace kv {

namespace {

/// Everything, by the seed.
SimWorld any() {
  return {.name = "any"};
}

/// Slots that some members reach and others do not: hints are made, grow, and are handed back while
/// they do, and a slot answers after its hint.
SimWorld hints() {
  SimWorld world{.name = "hints"};
  world.faults = "loss,straggling,partition,one_way,stall,daemon_kill,slow_disk";
  world.network_share = 0.05;
  world.strike_pause_max = 1s;
  world.all_but_one_share = 0.5;
  world.between_two_share = 0.9;
  world.members_min = 4;
  world.members_max = 5;
  world.clients_min = 5;
  world.clients_max = 10;
  world.keys_min = 1;
  world.keys_max = 4;
  world.keyspace = "one";
  world.writes = 0.8;
  world.overrides = 0.3;
  world.client_pause_max = 20ms;
  return world;
}

/// Members that forget what they exposed, and mint for the same keys again at once.
SimWorld amnesia() {
  SimWorld world{.name = "amnesia"};
  world.faults = "power_loss,daemon_kill,member_kill,slow_disk";
  world.strike_pause_max = 700ms;
  world.power_in_write = 0.8;
  world.members_max = 4;
  world.memory_engine = 0.2;
  world.clients_min = 5;
  world.clients_max = 10;
  world.keys_min = 1;
  world.keys_max = 4;
  world.writes = 0.8;
  world.siblings = 0.1;
  world.contexts = 0.3;
  world.big_values = 0.4;
  world.client_pause_max = 5ms;
  return world;
}

/// Strict quorums, while copies are lost and slots fall behind.
SimWorld strict() {
  SimWorld world{.name = "strict"};
  world.faults = "loss,straggling,partition,wipe";
  world.network_share = 0.08;
  world.strike_pause_max = 4s;
  world.between_two_share = 0.8;
  world.destroy_at_the_worst = 0.8;
  world.members_max = 3;
  world.clients_min = 5;
  world.clients_max = 10;
  world.keys_min = 1;
  world.keys_max = 3;
  world.keyspace = "strict";
  world.scans = 0.3;
  world.overrides = 0.02;
  world.client_pause_max = 5ms;
  return world;
}

/// Strict quorums, and most of what one slot has comes late to the others, or never: a read that is
/// answered before enough of them hold it is followed by one that does not find it.
SimWorld halves() {
  SimWorld world{.name = "halves"};
  world.faults = "loss,straggling,partition";
  world.network_share = 0.3;
  world.strike_pause_max = 2s;
  world.between_two_share = 0.9;
  world.members_max = 3;
  world.memory_engine = 1;
  world.clients_min = 20;
  world.clients_max = 30;
  world.keys_min = 1;
  world.keys_max = 1;
  world.keyspace = "strict";
  world.writes = 0.15;
  world.scans = 0;
  world.overrides = 0;
  world.client_pause_max = 5ms;
  return world;
}

/// Answers that do not come, so that most puts are tried again, elsewhere; while a put is on its
/// way, others read what one copy has, and delete it.
SimWorld retries() {
  SimWorld world{.name = "retries"};
  world.faults = "loss,straggling,partition,one_way,stall,daemon_kill";
  world.network_share = 0.05;
  world.strike_pause_max = 1s;
  world.members_max = 5;
  world.clients_min = 80;
  world.clients_max = 120;
  world.keys_min = 8;
  world.keys_max = 20;
  world.writes = 0.6;
  world.contexts = 0.7;
  world.siblings = 0.1;
  world.deletes = 0.35;
  world.overrides = 0.4;
  world.client_pause_max = 20ms;
  return world;
}

/// Members join, leave, and change their weight, while others die and come back.
SimWorld moves() {
  SimWorld world{.name = "moves"};
  world.faults = "loss,straggling,partition,stall,daemon_kill,member_kill,power_loss,member_change";
  world.network_share = 0.05;
  world.strike_pause_max = 2s;
  world.members_min = 3;
  world.members_max = 5;
  world.outsiders = 2;
  world.grows = true;
  world.clients_min = 4;
  world.clients_max = 8;
  world.keys_min = 8;
  world.keys_max = 30;
  world.client_pause_max = 30ms;
  return world;
}

/// Partitions with one copy move while members learn of new maps late. No other copy hides a wrong
/// step of a move.
SimWorld lone() {
  SimWorld world = moves();
  world.name = "lone";
  world.faults = "partition,member_change";
  world.strike_pause_max = 1s;
  world.grows = false;
  world.lone = true;
  world.keyspace = "lone";
  world.memory_engine = 1;
  world.clients_min = 20;
  world.clients_max = 30;
  world.scans = world.overrides = world.big_values = 0;
  return world;
}

/// Members that are lost for good, one at a time, while others come and go.
SimWorld deaths() {
  SimWorld world = moves();
  world.name = "deaths";
  world.faults = "loss,straggling,partition,daemon_kill,member_change,death";
  world.strike_pause_max = 3s;
  world.members_min = 4;
  return world;
}

/// Much is deleted and left alone, so that purges come to their end, while copies miss them:
/// members that were away, disks that are set back, hints, and messages that are long on their way.
SimWorld purges() {
  SimWorld world{.name = "purges"};
  world.faults = "loss,straggling,partition,daemon_kill,member_kill,roll_back,member_change";
  world.network_share = 0.05;
  world.strike_pause_max = 5s;
  world.members_min = 4;
  world.members_max = 5;
  world.outsiders = 1;
  world.clients_min = 3;
  world.clients_max = 6;
  world.keys_min = 10;
  world.keys_max = 40;
  world.deletes = 0.5;
  world.client_pause_max = 30ms;
  return world;
}

/// Moves and purges follow each other closely. Members learn of their steps late, or crash in them.
SimWorld steps() {
  SimWorld world = purges();
  world.name = "steps";
  world.faults = "straggling,partition,stall,slow_disk,member_change,crash_at_map";
  world.network_share = 0.02;
  world.strike_pause_max = 1500ms;
  world.between_two_share = 0.9;
  world.outsiders = 2;
  world.hasty_purges = true;
  world.memory_engine = 0.8;
  return world;
}

/// Purges of several leaders overlap at every step.
SimWorld leaders() {
  SimWorld world = steps();
  world.name = "leaders";
  world.faults = "straggling,partition,stall,daemon_kill,member_change,crash_at_map";
  world.outsiders = 1;
  world.all_purge = true;
  return world;
}

/// Members stay away while keys of both kinds expire. Their partitions are then purged only of cp
/// records, or expired values are only stripped.
SimWorld absences() {
  SimWorld world = steps();
  world.name = "absences";
  world.faults = "straggling,partition,member_kill,roll_back,member_change";
  world.strike_pause_max = 5s;
  world.between_two_share = 0;
  world.members_min = 5;
  world.outsiders = 1;
  world.registers = true;
  world.expiries = 0.5;
  return world;
}

/// Disks are set back to before a purge, or lost.
SimWorld graves() {
  SimWorld world = steps();
  world.name = "graves";
  world.faults = "straggling,roll_back,wipe,crash_at_map";
  world.strike_pause_max = 5s;
  world.outsiders = 0;
  return world;
}

/// Linearizable keys, few and contended.
SimWorld registers() {
  SimWorld world{.name = "registers"};
  world.faults =
      "loss,straggling,partition,one_way,stall,daemon_kill,power_loss,wipe,member_change";
  world.network_share = 0.05;
  world.strike_pause_max = 2s;
  world.members_max = 5;
  world.outsiders = 1;
  world.registers = true;
  world.clients_min = 3;
  world.clients_max = 8;
  world.keys_min = 2;
  world.keys_max = 6;
  world.keyspace = "cp";
  world.client_pause_max = 100ms;
  return world;
}

/// Blocks that rot on one disk, met by reads and mended from the others.
SimWorld rot() {
  SimWorld world{.name = "rot"};
  world.faults = "rot,loss,straggling,partition,daemon_kill,power_loss";
  world.network_share = 0.05;
  world.strike_pause_max = 1s;
  world.members_max = 5;
  world.memory_engine = 0;
  world.clients_min = 4;
  world.clients_max = 8;
  world.keys_min = 30;
  world.keys_max = 80;
  world.writes = 0.6;
  world.big_values = 0.5;
  world.client_pause_max = 10ms;
  return world;
}

/// Anti-entropy alone makes copies equal. Nobody reads, so there is no read repair, and three
/// members have no fallback for a hint.
SimWorld repair() {
  SimWorld world{.name = "repair"};
  world.faults = "loss,partition,member_kill,power_loss,wipe";
  world.strike_pause_max = 2s;
  world.members_max = 3;
  world.keys_min = 100;
  world.keys_max = 200;
  world.writes = 1;
  return world;
}

/// Replicas with many keys are filled beside busy clients, and crashes cut the fills short.
SimWorld fills() {
  SimWorld world = repair();
  world.name = "fills";
  world.faults = "straggling,wipe,daemon_kill,power_loss,late_round";
  world.hasty_purges = true;
  world.memory_engine = 0.7;
  world.clients_min = 5;
  world.clients_max = 8;
  world.writes = 0.7;
  world.big_values = 0;
  world.client_pause_max = 20ms;
  return world;
}

/// Partitions are copied as tables, through crashes of either end, purges, damage and slow links.
SimWorld copies() {
  SimWorld world = fills();
  world.name = "copies";
  world.faults = "duplication,wipe,member_change,daemon_kill,power_loss,rot,slow_link,slow_disk";
  world.network_share = 0.01;
  world.memory_engine = 0;
  world.registers = true;
  world.members_max = 4;
  world.outsiders = 2;
  return world;
}

/// Tables are written without faults. Then a copy is damaged while no client runs.
SimWorld trials() {
  SimWorld world = repair();
  world.name = "trials";
  world.faults = "straggling";
  world.memory_engine = 0;
  world.hasty_purges = true;
  world.expiries = 0;
  world.tries_repair = true;
  return world;
}

/// Members are declared dead while clients write to all copies and read from one.
SimWorld verdicts() {
  SimWorld world = strict();
  world.name = "verdicts";
  world.faults = "death";
  world.strike_pause_max = 1s;
  world.members_min = 4;
  world.members_max = 5;
  world.memory_engine = 1;
  world.keys_min = 8;
  world.keys_max = 16;
  world.scans = 0;
  world.overrides = 1;
  world.client_pause_max = 30ms;
  return world;
}

/// Purge rounds rise often, and members learn of them late. Copies differ, so gets merge parts of
/// several rounds.
SimWorld rounds() {
  SimWorld world{.name = "rounds"};
  world.faults = "loss,straggling,slow_disk,late_round";
  world.network_share = 0.15;
  world.strike_pause_max = 500ms;
  world.members_max = 5;
  world.hasty_purges = true;
  world.memory_engine = 1;
  world.clients_min = 30;
  world.clients_max = 40;
  world.keys_min = 3;
  world.keys_max = 6;
  world.writes = 0.4;
  world.scans = world.big_values = 0;
  world.client_pause_max = 100ms;
  return world;
}

/// Tables of several levels hold records that are deleted and purged later.
SimWorld layers() {
  SimWorld world = trials();
  world.name = "layers";
  world.tries_repair = false;
  world.clients_min = 8;
  world.clients_max = 12;
  world.keys_min = 400;
  world.keys_max = 600;
  world.keyspace = "default";
  world.deletes = 0.5;
  world.big_values = 1;
  world.client_pause_max = 20ms;
  return world;
}

/// All of the operator's mistakes, beside the usual faults.
SimWorld mistakes() {
  SimWorld world = registers();
  world.name = "mistakes";
  world.faults =
      "loss,straggling,partition,daemon_kill,old_directory,wrong_endpoint,member_copy,dead_returns,"
      "admin_race,raise_copies,wrong_clock";
  world.network_share = 0.03;
  world.strike_pause_max = 1500ms;
  world.members_min = 4;
  world.members_max = 6;
  world.outsiders = 0;
  world.rises = true;
  world.clocks_apart_share = 0;
  world.memory_engine = 0.7;
  world.keyspace = "";
  world.client_pause_max = 60ms;
  return world;
}

/// Old directories return, one after the other, in a small cluster.
SimWorld restores() {
  SimWorld world = mistakes();
  world.name = "restores";
  world.faults = "straggling,old_directory,map_change";
  world.strike_pause_max = 1s;
  world.members_min = 3;
  world.members_max = 4;
  world.rises = false;
  world.keyspace = "cp";
  return world;
}

/// N rises while members are down or cut off, and so miss writes. Keys are written seldom.
SimWorld raises() {
  SimWorld world = mistakes();
  world.name = "raises";
  world.faults = "loss,partition,raise_copies";
  world.network_share = 0.2;
  world.strike_pause_max = 3s;
  world.between_two_share = 0.9;
  world.members_min = world.members_max = 6;
  world.memory_engine = 1;
  world.keyspace = "rising";
  world.keys_min = 20;
  world.keys_max = 40;
  world.clients_min = 10;
  world.clients_max = 15;
  world.client_pause_max = 20ms;
  world.scans = world.big_values = 0;
  return world;
}

/// One clock is wrong, while strict keys are deleted at copies that have missed their puts.
SimWorld clocks() {
  SimWorld world = strict();
  world.name = "clocks";
  world.faults = "loss,partition,daemon_kill,wrong_clock";
  world.network_share = 0.2;
  world.strike_pause_max = 1s;
  world.registers = true;
  world.clocks_apart_share = 0;
  world.memory_engine = 1;
  world.deletes = 0.5;
  world.contexts = world.siblings = world.scans = 0;
  world.client_pause_max = 20ms;
  return world;
}

/// Requests, rounds and repair wait for slow links, while members crash and lose their disks.
SimWorld slow_links() {
  SimWorld world = registers();
  world.name = "slow_links";
  world.faults = "slow_link,loss,daemon_kill,wipe,member_change";
  world.network_share = 0.01;
  world.strike_pause_max = 2s;
  world.keyspace = "";
  world.big_values = 0.5;
  world.client_pause_max = 100ms;
  return world;
}

/// Tables are written without faults. Then random blocks rot on two members.
SimWorld damage() {
  SimWorld world = trials();
  world.name = "damage";
  world.tries_repair = world.hasty_purges = false;
  world.tries_damage = world.registers = true;
  world.deletes = 0;
  world.big_values = 0.6;
  world.clients_min = 4;
  return world;
}

/// kv-recover gives the members new addresses, while requests and moves are under way.
SimWorld addresses() {
  SimWorld world = registers();
  world.name = "addresses";
  world.faults = "loss,straggling,partition,daemon_kill,power_loss,map_change";
  world.keyspace = "";
  world.tries_recovery = true;
  return world;
}

/// kv-recover replaces the voters, and the old ones come back.
SimWorld recoveries() {
  SimWorld world = addresses();
  world.name = "recoveries";
  world.members_max = 4;
  world.outsiders = 2;
  world.tries_new_voters = true;
  return world;
}

/// Watchers follow the keys through kills, overflows, purges and moves.
SimWorld watches() {
  SimWorld world = registers();
  world.name = "watches";
  world.faults = "loss,straggling,partition,stall,daemon_kill,member_kill,member_change";
  world.network_share = 0.02;
  world.watched = world.hasty_purges = true;
  world.memory_engine = 0.8;
  world.keyspace = "one";
  world.keys_min = 20;
  world.keys_max = 40;
  world.writes = 0.8;
  world.deletes = 0.5;
  world.big_values = 0;
  world.expiries = 0.2;
  world.client_pause_max = 40ms;
  return world;
}

/// Key groups are written, scanned and watched through kills, purges and moves.
SimWorld groups() {
  SimWorld world = watches();
  world.name = "groups";
  world.grouped = true;
  world.keyspace = "strict";
  world.keys_min = 12;
  world.keys_max = 24;
  world.writes = 0.5;
  world.scans = 0.5;
  return world;
}

/// Anti-entropy alone makes the copies of key groups equal.
SimWorld group_repair() {
  SimWorld world = repair();
  world.name = "group_repair";
  world.grouped = true;
  world.keys_min = 15;
  world.keys_max = 30;
  return world;
}

/// Any two or three faults and admin operations, and then only the advice of kv-status.
SimWorld mishaps() {
  SimWorld world{.name = "mishaps"};
  world.has_mishaps = world.registers = true;
  world.strike_pause_max = 3s;
  world.members_max = 6;
  world.outsiders = 7;
  world.clocks_apart_share = 0;
  world.memory_engine = 0.5;
  world.clients_min = 3;
  world.keys_min = 8;
  world.keys_max = 30;
  world.client_pause_max = 60ms;
  return world;
}

/// Two mishaps meet a change of replicas, and dead members and full disks stay as they are.
SimWorld interruptions() {
  SimWorld world = mishaps();
  world.name = "interruptions";
  world.faults = "wipe,rot,death,disk_stays_full";
  world.interrupts_changes = true;
  world.members_min = 4;
  world.outsiders = 9;
  world.keyspace = "cp";
  world.clients_max = 3;
  return world;
}

/// Any processes pause, often and briefly. No request may fail, or count a fallback.
SimWorld pauses() {
  SimWorld world{.name = "pauses"};
  world.faults = "stall";
  world.only_pauses = world.registers = true;
  world.strike_pause_max = 300ms;
  world.members_min = 5;
  world.clocks_apart_share = 0;
  world.clients_min = 10;
  world.clients_max = 20;
  world.siblings = 0;
  world.keys_min = 20;
  world.keys_max = 40;
  return world;
}

/// One member after another is restarted. Requests may fail with their coordinator, but two
/// replicas of each key always serve, so none may count a fallback.
SimWorld restarts() {
  SimWorld world = pauses();
  world.name = "restarts";
  world.faults = "member_kill,clean_stop";
  world.only_pauses = false;
  world.only_restarts = true;
  world.overrides = 0;
  return world;
}

/// Several disks are full at once, while other members are down. A full replica answers reads, so
/// no hint may count in its place.
SimWorld full_disks() {
  SimWorld world{.name = "full_disks"};
  world.faults = "full_disk,member_kill";
  world.strike_pause_max = 2s;
  world.disks_stay_full = world.dumped = world.registers = true;
  world.members_min = 5;
  world.keyspace = "default";
  world.deletes = 0.3;
  return world;
}

/// Dumps run while fallbacks hold acknowledged writes, and while they hand them off.
SimWorld hinted_dumps() {
  SimWorld world{.name = "hinted_dumps"};
  world.faults = "partition,member_kill,daemon_kill,stall";
  world.strike_pause_max = 3s;
  world.dumped = world.registers = true;
  world.members_min = 5;
  world.keys_min = 20;
  world.keys_max = 60;
  world.keyspace = "default";
  world.overrides = 0;
  return world;
}

/// A host or a data centre goes dark. The others' coordinators may wait for it only at first
/// (wait_judge.h).
SimWorld dark() {
  SimWorld world{.name = "dark"};
  world.faults = "stall";
  world.goes_dark = world.registers = true;
  world.clocks_apart_share = 0;
  world.clients_min = 10;
  world.clients_max = 20;
  world.keys_min = 20;
  world.keys_max = 40;
  return world;
}

/// Data centres split and go dark, and coordinators restart, while applications work or are idle.
SimWorld centres() {
  SimWorld world{.name = "centres"};
  world.has_centres = world.registers = true;
  world.members_min = 6;
  world.members_max = 8;
  world.memory_engine = 0.9;
  world.clients_min = 1;
  world.clients_max = 2;
  world.big_values = 0;
  world.client_pause_max = 500ms;
  return world;
}

/// Service must be normal soon after a burst or a pause (overload_trial.h).
SimWorld overload() {
  SimWorld world{.name = "overload"};
  world.faults = "duplication";
  world.strike_pause_max = 1s;
  world.tries_overload = world.registers = true;
  world.members_max = 4;
  world.memory_engine = 1;
  world.clocks_apart_share = 0;
  return world;
}

/// Transactions on a few keys, through kills, cuts, moves, lost disks, purges and wrong clocks.
SimWorld transactions() {
  SimWorld world = registers();
  world.name = "transactions";
  world.faults =
      "loss,straggling,partition,one_way,stall,daemon_kill,power_loss,wipe,member_change,wrong_"
      "clock";
  world.network_share = 0.01;
  world.transactions = world.hasty_purges = true;
  world.step_faults = 0.003;
  world.clocks_apart_share = 0;
  world.memory_engine = 0.8;
  world.keys_max = 5;
  world.expiries = 0.2;
  return world;
}

/// Coordinators stall, die and are cut off at the steps of their transactions.
SimWorld intents() {
  SimWorld world = transactions();
  world.name = "intents";
  world.faults = "straggling";
  world.step_faults = 0.02;
  world.outsiders = 0;
  world.memory_engine = 1;
  world.clients_min = 6;
  world.client_pause_max = 30ms;
  return world;
}

/// So few clients compete that most attempts are staged, and the keys have different replicas.
SimWorld staging() {
  SimWorld world = intents();
  world.name = "staging";
  world.members_min = world.members_max = 5;
  world.keys_min = world.keys_max = 2;
  world.clients_min = world.clients_max = 3;
  return world;
}

/// Snapshots of a range and renewals, through kills, cuts, moves, lost disks, purges and wrong
/// clocks.
SimWorld ranges() {
  SimWorld world = transactions();
  world.name = "ranges";
  world.ranges = true;
  return world;
}

/// The same beside many writers, whose keys come and go within one snapshot.
SimWorld range_races() {
  SimWorld world = intents();
  world.name = "range_races";
  world.step_faults = 0.002;
  world.ranges = true;
  return world;
}

/// Watchers mirror the keys of transactions.
SimWorld watched_intents() {
  SimWorld world = transactions();
  world.name = "watched_intents";
  world.watched = true;
  world.expiries = 0;
  return world;
}

/// Backups run beside transfers, through kills, lost disks, moves and purges.
SimWorld backups() {
  SimWorld world = transactions();
  world.name = "backups";
  world.faults =
      "loss,straggling,partition,one_way,stall,daemon_kill,power_loss,wipe,member_change";
  world.backed_up = true;
  world.clients_min = world.clients_max = 1;
  return world;
}

/// Data centres are added and retired, and N rises and falls, beside crashes, splits and purges.
/// Quorums must overlap at every stage.
SimWorld relocations() {
  SimWorld world{.name = "relocations"};
  world.faults =
      "loss,straggling,partition,stall,daemon_kill,power_loss,crash_at_map,member_change";
  world.relocates = world.registers = world.dumped = true;
  world.network_share = 0.01;
  world.strike_pause_max = 4s;
  world.between_two_share = 0.4;
  world.members_min = 4;
  world.members_max = 6;
  world.outsiders = 3;
  world.memory_engine = 0.9;
  world.keyspace = "sparse";
  world.keys_min = 20;
  world.keys_max = 40;
  world.deletes = 0.3;
  world.big_values = 0;
  world.client_pause_max = 30ms;
  return world;
}

/// The same while members lose their disks, or are lost for good.
SimWorld lossy_relocations() {
  SimWorld world = relocations();
  world.name = "lossy_relocations";
  world.faults = "loss,partition,daemon_kill,wipe,death,member_change";
  world.keyspace = "cp";
  world.keys_min = 4;
  return world;
}

/// Transactions and their backups run while data centres and N change.
SimWorld relocated_backups() {
  SimWorld world = backups();
  world.name = "relocated_backups";
  world.relocates = true;
  world.strike_pause_max = 4s;
  world.members_min = 4;
  world.outsiders = 3;
  return world;
}

/// Backups run beside frames that are late or lost, and members that the backup cannot poll.
SimWorld backup_races() {
  SimWorld world = backups();
  world.name = "backup_races";
  world.faults = "loss,straggling,one_way,stall";
  world.network_share = 0.05;
  world.step_faults = 0.01;
  world.outsiders = 0;
  world.members_max = 4;
  world.memory_engine = 1;
  return world;
}

/// Clients use several kv-redis gateways, which pause and die, through the faults of the cluster.
SimWorld redis_gateways() {
  SimWorld world = backups();
  world.name = "redis";
  world.backed_up = false;
  world.has_gateways = true;
  world.cache_share = 0.1;
  world.network_share = 0.003;
  world.favoured_thresholds = "redis_";
  return world;
}

/// The same on a cluster that stays up, so that many requests overlap and few fail.
SimWorld redis_races() {
  SimWorld world = redis_gateways();
  world.name = "redis_races";
  world.faults = "duplication";
  world.step_faults = 0;
  world.outsiders = 0;
  world.members_max = 4;
  world.memory_engine = 1;
  return world;
}

/// The database is a cache, whose tags are flushed in parts.
SimWorld redis_caches() {
  SimWorld world = redis_races();
  world.name = "redis_caches";
  world.faults = "loss,straggling,partition,stall,daemon_kill";
  world.network_share = 0.0005;
  world.strike_pause_max = 5s;
  world.cache_share = 1;
  return world;
}

/// Values, the gateways' memory and the keyspace meet their limits.
SimWorld redis_limits() {
  SimWorld world = redis_races();
  world.name = "redis_limits";
  world.has_chores = true;
  world.cache_share = 0.3;
  return world;
}

/// The last write wins, through retries, hints, purges and moves.
SimWorld lww() {
  SimWorld world = purges();
  world.name = "lww";
  world.faults = "loss,straggling,partition,stall,daemon_kill,power_loss,wipe,member_change";
  world.strike_pause_max = 2s;
  world.last_write_wins = world.hasty_purges = true;
  world.memory_engine = 0.8;
  world.keyspace = "strict";
  world.clients_min = 8;
  world.clients_max = 20;
  world.keys_min = 4;
  world.keys_max = 30;
  return world;
}

/// Keyspaces and kv-nodes meet their limits, while an operator asks for purges and compactions.
SimWorld chores() {
  SimWorld world = registers();
  world.name = "chores";
  world.faults = "loss,straggling,partition,daemon_kill,clean_stop,slow_disk,member_change";
  world.network_share = 0.02;
  world.strike_pause_max = 1s;
  world.has_chores = world.has_small_budgets = true;
  world.members_min = 4;
  world.memory_engine = 0.2;
  world.keyspace = "default";
  world.clients_min = 8;
  world.clients_max = 16;
  world.keys_max = 20;
  world.huge_values = 0.02;
  world.client_pause_max = 30ms;
  return world;
}

/// Transactions meet size limits, slow links and coordinators that stop.
SimWorld limited_transactions() {
  SimWorld world = intents();
  world.name = "limited_transactions";
  world.faults = "straggling,daemon_kill,slow_link";
  world.step_faults = 0.003;
  world.has_chores = world.kills_only_coordinators = true;
  return world;
}

/// A member starts with a damaged log, while others have missed writes.
SimWorld log_damage() {
  SimWorld world = registers();
  world.name = "log_damage";
  world.faults = "rot,loss,partition";
  world.rots_logs = true;
  world.network_share = 0.01;
  world.client_pause_max = 30ms;
  world.strike_pause_max = 1s;
  world.outsiders = 0;
  world.members_max = 4;
  world.memory_engine = world.big_values = 0;
  world.keyspace = "strict";
  world.keys_max = 30;
  return world;
}

/// Commands are blocked in their pipelines while processes pause briefly. No request may fail.
SimWorld blocked_commands() {
  SimWorld world = pauses();
  world.name = "blocked_commands";
  world.commands = 2;
  world.memory_engine = 1;
  world.expiries = 0;
  return world;
}

/// Commands are blocked while their coordinators stop, die and are cut off from the replicas.
SimWorld commands() {
  SimWorld world = retries();
  world.name = "commands";
  world.faults = "loss,partition,stall,daemon_kill";
  world.network_share = 0.02;
  world.commands = 2;
  world.kills_only_coordinators = world.registers = true;
  world.memory_engine = 1;
  world.expiries = 0;
  world.huge_values = 0.02;
  world.client_pause_max = 200ms;
  return world;
}

/// Keyspaces are emptied and dropped under requests for a few contended keys.
SimWorld removals() {
  SimWorld world = mishaps();
  world.name = "removals";
  world.faults = "keyspace_drop,keyspace_empty,map_change";
  world.members_min = world.members_max = 4;
  world.outsiders = 0;
  world.memory_engine = 0.8;
  world.big_values = 0;
  world.clients_min = 15;
  world.clients_max = 20;
  world.keys_min = 2;
  world.keys_max = 6;
  return world;
}

/// After a blackout, the members that return disagree about the time while values expire.
SimWorld disputes() {
  SimWorld world = mishaps();
  world.name = "disputes";
  world.faults = "wrong_clock,blackout";
  world.members_max = 3;
  world.transactions = true;
  world.keyspace = "cp";
  world.keys_min = 3;
  world.keys_max = 5;
  world.expiries = 0.5;
  return world;
}

/// The replicas of cp keys answer from different purge rounds.
SimWorld cp_rounds() {
  SimWorld world = rounds();
  world.name = "cp_rounds";
  world.registers = true;
  world.keyspace = "cp";
  world.network_share = 0.4;
  world.keys_min = 100;
  world.keys_max = 200;
  world.deletes = 0.5;
  return world;
}

/// Blocks rot on a member that holds hints, and scans meet them.
SimWorld damaged_hints() {
  SimWorld world = rot();
  world.name = "damaged_hints";
  world.faults = "rot,partition";
  world.between_two_share = 0.9;
  world.strike_pause_max = 2s;
  world.rotten_blocks = 20;
  world.members_min = world.members_max = 4;
  world.keyspace = "default";
  world.scans = 0.1;
  world.client_pause_max = 60ms;
  return world;
}

/// Calls fail on a member while it takes copied tables.
SimWorld failed_copies() {
  SimWorld world = copies();
  world.name = "failed_copies";
  world.faults = "wipe,failed_calls";
  world.outsiders = 0;
  world.client_pause_max = 100ms;
  return world;
}

/// Puts may arrive long after their retries, as over a slow link.
SimWorld late_puts() {
  SimWorld world = retries();
  world.name = "late_puts";
  world.extension = 50s;
  world.memory_engine = 1;
  world.clients_min = 40;
  world.clients_max = 60;
  return world;
}

/// A member that half works may cost no more than one that is down (impairment_trial.h).
SimWorld impairments() {
  SimWorld world{.name = "impairments"};
  world.faults = "duplication";
  world.strike_pause_max = 1s;
  world.tries_impairment = world.registers = world.transactions = true;
  world.keyspace = "cp";
  world.keys_min = world.keys_max = 5;
  world.members_min = world.members_max = 5;
  world.memory_engine = 0;
  world.clocks_apart_share = 0;
  return world;
}

/// A member turns slow, recovers and relapses (slow_member_trial.h).
SimWorld slow_members(const char* name, bool last_write_wins) {
  SimWorld world{.name = name};
  world.faults = "duplication";
  world.strike_pause_max = 1s;
  world.tries_slow_member = true;
  world.last_write_wins = last_write_wins;
  world.keys_min = world.keys_max = 5;
  world.members_min = 3;
  world.members_max = 6;
  world.memory_engine = 1;
  world.clocks_apart_share = 0;
  return world;
}

/// Requests must fail in exactly the partitions that kv-status names (verdict_trial.h).
SimWorld outage_verdicts() {
  SimWorld world{.name = "outages"};
  world.faults = "duplication";
  world.strike_pause_max = 1s;
  world.tries_verdicts = world.registers = true;
  world.members_min = 5;
  world.members_max = 8;
  world.clients_min = world.clients_max = 1;
  world.memory_engine = 1;
  world.clocks_apart_share = 0;
  return world;
}

/// Clients set no deadlines, and their tries wait in the sockets of paused coordinators.
SimWorld no_deadlines() {
  SimWorld world = retries();
  world.name = "no_deadlines";
  world.faults = "stall,partition,daemon_kill";
  world.sets_deadlines = false;
  world.memory_engine = 1;
  world.clients_min = 40;
  world.clients_max = 60;
  return world;
}

const std::vector<SimWorld>& worlds() {
  static const std::vector<SimWorld> all = {any(),
                                            hints(),
                                            amnesia(),
                                            strict(),
                                            retries(),
                                            halves(),
                                            moves(),
                                            purges(),
                                            registers(),
                                            rot(),
                                            deaths(),
                                            repair(),
                                            lone(),
                                            steps(),
                                            graves(),
                                            trials(),
                                            verdicts(),
                                            rounds(),
                                            leaders(),
                                            fills(),
                                            layers(),
                                            mistakes(),
                                            restores(),
                                            raises(),
                                            clocks(),
                                            slow_links(),
                                            damage(),
                                            addresses(),
                                            recoveries(),
                                            watches(),
                                            groups(),
                                            group_repair(),
                                            mishaps(),
                                            pauses(),
                                            dark(),
                                            copies(),
                                            transactions(),
                                            intents(),
                                            ranges(),
                                            range_races(),
                                            staging(),
                                            watched_intents(),
                                            overload(),
                                            absences(),
                                            backups(),
                                            backup_races(),
                                            redis_gateways(),
                                            redis_races(),
                                            redis_caches(),
                                            centres(),
                                            redis_limits(),
                                            lww(),
                                            chores(),
                                            limited_transactions(),
                                            log_damage(),
                                            blocked_commands(),
                                            commands(),
                                            removals(),
                                            disputes(),
                                            cp_rounds(),
                                            damaged_hints(),
                                            failed_copies(),
                                            no_deadlines(),
                                            late_puts(),
                                            impairments(),
                                            restarts(),
                                            full_disks(),
                                            hinted_dumps(),
                                            outage_verdicts(),
                                            relocations(),
                                            lossy_relocations(),
                                            relocated_backups(),
                                            slow_members("slow_members", false),
                                            slow_members("slow_lww", true),
                                            interruptions()};
  return all;
}

}  // namespace

const SimWorld& world_of(uint64_t seed) {
  constexpr std::array<size_t, 10> kByRest = {0, 1, 0, 2, 8, 3, 7, 4, 0, 6};
  return worlds()[kByRest[seed % kByRest.size()]];
}

const SimWorld* find_world(const std::string& name) {
  for (const SimWorld& world : worlds())
    if (name == world.name) return &world;
  return nullptr;
}

}  // namespace kv
