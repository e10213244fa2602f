"""These stand-ins for BMCs listen on loopback. README.md says how to use them, and what is not real."""

from .imc import Imc
from .ipmi_sim import IpmiSim
from .server import Server, lab_switch
from .ucs_manager import UcsManager, domain

__all__ = ["Imc", "IpmiSim", "Server", "UcsManager", "domain", "lab_switch"]
