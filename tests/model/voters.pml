/*
 * Changes of voters by merged epochs (docs/internals/consensus.md), for Spin. The assertion is that one commit number
 * never gets two entries. Each NO_* macro removes a rule; ./run shows that each of them breaks the assertion.
 * Fewer terms allow more changes. With TERMS=0, installed epochs must form a chain. With TERMS=1, a node that
 * installs an epoch must have the entry that was committed below it.
 *
 * A, B and C vote at first. An epoch is a set of the changes below, which nodes learn at any time and in any order.
 * Two terms compete for the number. Lost messages and crashes are steps that are not taken. The sessions of one
 * installation, and the promises for one term, happen in one step; acknowledgements happen one by one.
 */

#include "sets.h"

#define N 5
#define A 1
#define B 2
#define C 4
#define D 8
#define E 16

#define ADD_D 1
#define ADD_E 2
#define REMOVE_A 4
/* An operator forgets C, which may still be running. */
#define FORGET_C 8
/* D takes the reserved vote of C, which may have taken it back meanwhile. If D votes already, the vote is dropped. */
#define REPLACE_C 16
/* C returns after that, and votes again as the voter that it was. */
#define RESUME_C 32
#define REMOVE_B 64
#define NONE 255

/* The changes that may happen, the first voters, and how many lose their log or are forgotten by vote. */
#ifndef CHANGES
#define CHANGES (ADD_D | ADD_E | REMOVE_A)
#endif
#ifndef FIRST
#define FIRST (A | B | C)
#endif
#ifndef TERMS
#define TERMS 2
#endif
#ifndef LOSSES
#define LOSSES 0
#endif
#ifndef REBUILDS
#define REBUILDS 0
#endif

#define WHEN(e, changes, nodes) ((((e) & (changes)) != 0) * (nodes))
#define ADDED(e) ((WHEN(e, ADD_D | REPLACE_C, D) | WHEN(e, ADD_E, E)) & ~(FIRST))
#define REMOVED(e) (WHEN(e, REMOVE_A, A) | WHEN(e, REMOVE_B, B))
#define CHANGED(e) (ADDED(e) | REMOVED(e) | WHEN(e, REPLACE_C | RESUME_C, C))
#define GONE(e) (WHEN(e, FORGET_C, C) | (WHEN(e, REPLACE_C, C) & ~WHEN(e, RESUME_C, C)))
#define EVER_VOTED(e) ((FIRST | ADDED(e)) & ~GONE(e))
#define VOTERS(e) (EVER_VOTED(e) & ~REMOVED(e))

/* For each node. A tail is named by its term. */
byte known[N], installed[N], promised[N], tail[N], owed[N];
/* Sets of nodes. A node that has been reserved may look so to others for ever. */
byte damaged, suspended, reserved;
byte losses, rebuilds;
/* For each term, from 1. An entry is named by the term that proposed it first. */
byte epoch[3], entry[3], acknowledged[3];
byte committed;
/* A set of terms. */
byte ended;
/* The epochs that were ever installed. */
int chain[4];

/* The choices of one step, which are cleared after it, and its scratch values. */
byte node, term, target, among, partners;
hidden byte k, ok, voting, sound, old, changed, best;

#define ANY(has) (has(0) || has(1) || has(2) || has(3) || has(4))
#define IS_MINORITY(count) (2 * (count) < COUNT(FIRST))
/* A majority may have lost the promises for term 2, and it has left no tail. */
#define HAS_LAST_TAIL(i) (tail[i] == 2)
#define HAS_VANISHED (!IS_MINORITY(losses) && !ANY(HAS_LAST_TAIL))

#define MAYBE(set, member, allowed) if :: (allowed) & member & ~set; set = set | member :: skip fi

inline choose_partners() {
  MAYBE(partners, A, among); MAYBE(partners, B, among); MAYBE(partners, C, among);
  MAYBE(partners, D, among); MAYBE(partners, E, among)
}

inline find_voting(e) {
  voting = 0;
  for (k : 0 .. N - 1) {
#ifdef NO_FENCE
    voting = voting | (installed[k] == e -> BIT(k) : 0)
#else
    voting = voting | (installed[k] == e && known[k] == e -> BIT(k) : 0)
#endif
  }
  voting = voting & VOTERS(e)
}

/* Electorate.Check and VoterChange.IsCovered: sets ok. The node is one of its partners. */
inline check_rules() {
#ifdef NO_WAIT_FOR_RESERVED
  ok = (partners | reserved) & EVER_VOTED(target);
#else
  ok = partners;
#endif
  ok = (ok == EVER_VOTED(target));
#ifdef NO_DISCOUNT_OF_DAMAGED
  sound = partners;
#else
  sound = partners & ~damaged;
#endif
  for (k : 0 .. N - 1) {
#ifdef NO_MAJORITY_AFTER_LOSS
    ok = ok || ((partners & BIT(k)) && installed[k] == target)
#else
    ok = ok || ((partners & BIT(k)) && installed[k] == target && !(damaged & BIT(node)))
#endif
  }
  voting = 0;
  for (k : 0 .. N - 1) {
    voting = voting | (installed[k] == target -> BIT(k) : 0)
  }
  ok = ok || IS_MAJORITY(partners & voting, VOTERS(target));
  old = VOTERS(installed[node]);
  changed = CHANGED(target & ~installed[node]);
  ok = ok || (installed[node] != NONE
#ifndef NO_OLD_MAJORITY
    && IS_MAJORITY(sound, old)
#endif
#ifndef NO_EPOCHS_BETWEEN
    && COUNT(old & ~changed & sound) >= COUNT((old | changed) & ~sound)
#endif
  )
}

inline install() {
  target = known[node];
  MAYBE(target, ADD_D, CHANGES); MAYBE(target, ADD_E, CHANGES); MAYBE(target, REMOVE_A, CHANGES);
  MAYBE(target, FORGET_C, CHANGES); MAYBE(target, REPLACE_C, CHANGES); MAYBE(target, REMOVE_B, CHANGES);
  MAYBE(target, RESUME_C, WHEN(target, REPLACE_C, CHANGES));
  partners = BIT(node);
  d_step {
    for (k : 0 .. N - 1) {
      among = among | ((known[k] & ~target) -> 0 : BIT(k))
    }
    among = among & EVER_VOTED(target) & ~suspended;
    among = among * (installed[node] != target && (among & partners))
  }
  choose_partners();
  d_step {
    check_rules();
    ok = ok && among;
#if !TERMS
    for (k : 0 .. 127) {
      assert(!(ok && (chain[k / 32] >> (k % 32) & 1) && (k & ~target) && (target & ~k)))
    }
    chain[target / 32] = chain[target / 32] | (ok << (target % 32));
#endif
    /* Without witnesses no earlier term goes on. damage.pml checks the rules that ensure this. */
    if
    :: ok && (damaged & BIT(node)) && 2 * COUNT(sound & VOTERS(target)) < COUNT(VOTERS(target)) ->
      ended = (entry[1] -> BIT(1) : 0) | (entry[2] -> BIT(2) : 0)
    :: else
    fi;
    for (k : 0 .. N - 1) {
      if
      :: ok && (partners & BIT(k)) ->
#ifndef NO_TAILS
        tail[node] = MAX(tail[node], tail[k]);
#endif
#ifndef NO_PROMISES
        promised[node] = MAX(promised[node], promised[k]);
#endif
        known[k] = target;
        installed[node] = target;
        damaged = damaged & ~BIT(node)
      :: else
      fi
    }
    assert(!(TERMS == 1 && ok && committed && (target & ~epoch[1]) && !tail[node]))
  }
}

/* Proposer.Step: a majority promises, and the leader proposes the tail of the highest term, or its own entry. */
inline prepare() {
  target = known[node];
  d_step { find_voting(target); among = voting }
  choose_partners();
  d_step {
    ok = IS_MAJORITY(partners, VOTERS(target));
    best = 0;
    for (k : 0 .. N - 1) {
      ok = ok && !((partners & BIT(k)) && promised[k] > term);
      best = ((partners & BIT(k)) -> MAX(best, tail[k]) : best)
    }
    for (k : 0 .. N - 1) {
      promised[k] = (ok && (partners & BIT(k)) -> term : promised[k])
    }
    /* A later epoch has higher terms. Otherwise a third term could prefer an older tail to the committed one. */
    assert(!(ok && term == 1 && entry[2] && (target & ~epoch[2]) && !HAS_VANISHED));
    epoch[term] = (ok -> target : 0);
    entry[term] = (ok -> (best -> entry[best] : term) : 0)
  }
}

/* Voter.Settle, and the leader's count. */
inline acknowledge() {
  d_step {
    find_voting(epoch[term]);
    if
    :: (voting & BIT(node)) && promised[node] <= term && !(ended & BIT(term)) ->
      promised[node] = term;
      tail[node] = term;
      acknowledged[term] = acknowledged[term] | BIT(node)
    :: else
    fi;
    if
    :: IS_MAJORITY(acknowledged[term], VOTERS(epoch[term])) ->
      assert(committed == 0 || committed == entry[term]);
      committed = entry[term]
    :: else
    fi
  }
}

/* A minority may lose anything. Beyond it, a committed entry must survive, and so must the news of who has it. */
#define HAS_ENTRY(i) (i != node && entry[tail[i]] == committed)
#define HAS_EPOCH(i) (i != node && (FIRST & BIT(i)) && !(known[node] & ~known[i]))
#ifdef NO_SURVIVING_EPOCH
#define SURVIVES (!committed || ANY(HAS_ENTRY))
#else
#define SURVIVES ((!committed || ANY(HAS_ENTRY)) && ANY(HAS_EPOCH))
#endif
#define MAY_LOSE (losses < LOSSES && (IS_MINORITY(losses + 1) || SURVIVES))

/* The restart changes the registry, so no leader adds this node's earlier answer to later ones. */
inline lose_log() {
  losses++;
  damaged = damaged | BIT(node);
  known[node] = 0; installed[node] = NONE; promised[node] = 0; tail[node] = 0;
  acknowledged[1] = acknowledged[1] & ~BIT(node);
  acknowledged[2] = acknowledged[2] & ~BIT(node)
}

/* ReservedVote.OnRegistry. The model forgets at any time, with or without a decision. */
inline rebuild() {
  rebuilds++;
  suspended = suspended | BIT(node);
  reserved = reserved | BIT(node);
#ifndef NO_CATCHING_UP
  owed[node] = tail[node];
#endif
#ifdef NO_KEPT_PROMISE
  promised[node] = 0;
#endif
  installed[node] = NONE; tail[node] = 0
}

/* ReservedVote.TryResume. */
inline resume() {
  tail[node] = owed[node]; owed[node] = 0;
  suspended = suspended & ~BIT(node)
}

init {
  installed[3] = (FIRST & D -> 0 : NONE);
  installed[4] = (FIRST & E -> 0 : NONE);
  do
  :: atomic {
      if
      :: node = 0 :: node = 1 :: node = 2
      :: EVER_VOTED(CHANGES) & D; node = 3
      :: EVER_VOTED(CHANGES) & E; node = 4
      fi;
      if
      :: suspended & BIT(node) -> resume()
      :: else ->
        if
        :: install()
        :: TERMS -> if :: term = 1 :: TERMS > 1; term = 2 fi;
          if
          :: entry[term] == 0 -> prepare()
          :: else -> acknowledge()
          fi
        :: MAY_LOSE && installed[node] != NONE -> lose_log()
        :: rebuilds < REBUILDS && installed[node] != NONE -> rebuild()
        fi
      fi;
      node = 0; term = 0; target = 0; among = 0; partners = 0
    }
  od
}
